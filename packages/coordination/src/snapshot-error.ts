/** The reason why restoring or taking a snapshot failed. A retry needs a new snapshot. */
export const SnapshotErrorCode = {
  /** The chunks are corrupt or have an unknown version. */
  malformed: 'malformed',
  /** The end record is missing, or its counts do not match. */
  incomplete: 'incomplete',
  /** The state was replaced, or another snapshot was started, while this one was being taken. */
  superseded: 'superseded',
} as const;
export type SnapshotErrorCode = (typeof SnapshotErrorCode)[keyof typeof SnapshotErrorCode];

export class SnapshotError extends Error {
  readonly code: SnapshotErrorCode;

  constructor(code: SnapshotErrorCode, message: string) {
    super(message);
    this.name = 'SnapshotError';
    this.code = code;
  }
}
