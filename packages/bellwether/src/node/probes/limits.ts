import { assert } from '../../common/assert.ts';

/** Every bound of the health port. Milliseconds are named as such. */
export const HEALTH_LIMITS = {
  connectionsMax: 2_000,
  /** From so many on, each is closed behind its answer. */
  connectionsKeptMax: 1_000,
  headerBytesMax: 4 * 1024,
  requestMsMax: 5_000,
  /** Between two requests of one connection; longer than most checks are apart. */
  idleMsMax: 15_000,
  /** How often it is looked whether the consensus is heard of. */
  lookMs: 1_000,
  /** A consensus that was silent at so many looks is stuck. */
  silentLooksMax: 30,
  /** How often systemd may be told something. */
  notifyMs: 250,
  /** A node that has no leader for this long after its start counts as started for systemd. */
  startAloneMs: 30_000,
} as const;

assert(
  HEALTH_LIMITS.requestMsMax < HEALTH_LIMITS.idleMsMax,
  'a slow request is cut before an idle one',
);
assert(
  HEALTH_LIMITS.connectionsKeptMax < HEALTH_LIMITS.connectionsMax,
  'there is room for those who come anew',
);
