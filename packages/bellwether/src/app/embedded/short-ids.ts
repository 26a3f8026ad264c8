/** 62 bits in base 36. */
const RANDOM_DIGITS = 12;

/**
 * Returns a source of unique ids that are half as long as a UUID. Every replica decodes, checks
 * and hashes each character of a lock's path, which is a large part of the lock's cost.
 */
export function shortIds(uuid: string): () => string {
  // The last 62 bits of a UUID are random.
  const random = BigInt.asUintN(62, BigInt(`0x${uuid.replaceAll('-', '')}`));
  const prefix = random.toString(36).padStart(RANDOM_DIGITS, '0');
  let count = 0;
  return () => prefix + (count++).toString(36);
}
