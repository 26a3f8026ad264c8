/** The limits of the history that are not configurable. */
export const HISTORY_LIMITS = {
  /** The history takes at most this share of the space that would be free without it. */
  diskShareMax: 1 / 4,
  filesMax: 20_000,
  /** Interval between checks of age and free space. */
  pruneEveryMs: 1_000,
  /** A reader yields after this much of a segment. */
  readBytes: 256 * 1024,
  /** Bytes of a group's entries that may wait for an earlier one before that counts as lost. */
  waitingBytesMax: 192 * 1024 * 1024,
} as const;
