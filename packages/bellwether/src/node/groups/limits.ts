/** The bounds of a server's named groups. */
export const SERVER_GROUP_LIMITS = {
  /** A change of the groups is answered within this time, whatever has become of it. */
  changeMsMax: 10_000,
  /** Members have so long to say that they know groups. */
  rollCallMsMax: 2_000,
  /** After this a port that was taken, or a group of the settings that was refused, is tried again. */
  retryMs: 3_000,
  /** A group without a given port gets the first free one in steps of this from the node's. */
  portStep: 10,
} as const;
