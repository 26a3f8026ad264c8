import { assert } from '../../common/assert.ts';

/** Every bound of the admin server. Bytes and milliseconds are named as such. */
export const ADMIN_LIMITS = {
  connectionsMax: 64,
  headerBytesMax: 8 * 1024,
  /** The body of `shed_connections`. */
  shedBytesMax: 1024,
  /** For a request to arrive whole. */
  requestMsMax: 10_000,
  /** Between two requests of one connection; ZooKeeper's admin.idleTimeout. */
  idleMsMax: 30_000,
  /** For the whole cluster to say how it is, when somebody asks for that. */
  clusterMsMax: 2_000,
} as const;

assert(
  ADMIN_LIMITS.requestMsMax < ADMIN_LIMITS.idleMsMax,
  'a slow request is cut before an idle one',
);
