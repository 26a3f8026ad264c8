export const RECIPE_LIMITS = {
  /** Ephemeral znodes that one survey visits, and the locks or services that it remembers. */
  ephemeralsMax: 1_000_000,
  surveyedMax: 100_000,
  /** The dashboard accepts a survey of this age. What it shows of each lock is current. */
  surveyAgeMs: 1_000,
  /** Locks, services or jobs in one response. It ends earlier when it has `rowsMax` rows. */
  pageMax: 100,
  rowsMax: 1_000,
  /** Contenders that are listed for one lock, and instances for one service. */
  contendersMax: 100,
  instancesMax: 500,
  /** A parent with more children is not searched for services without ephemerals, or for jobs. */
  childrenSearchedMax: 10_000,
  /** A znode with more data is not read as an instance, or as a job's state. */
  recordBytesMax: 256 * 1024,
  /** An instance with more data is listed without its payload. */
  payloadBytesMax: 4 * 1024,
  /** Characters of a name, an address or an error from a znode's data. */
  textLengthMax: 200,
  /** Contended locks whose releases are remembered, and the contenders that each may have. */
  releasedLocksMax: 10_000,
  releasedContendersMax: 1_000,
} as const;
