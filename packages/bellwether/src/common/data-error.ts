/** A data directory or backup file that cannot be used, for a reason that the user can correct. */
export class DataError extends Error {
  override readonly name = 'DataError';
}
