/**
 * A longer path, data or transaction is treated as corruption. This is far above ZooKeeper's
 * default jute.maxbuffer of 1 MiB, so that files which a server rejects can still be recovered.
 */
export const RECORD_BYTES_MAX = 256 * 1024 * 1024;
/** Maximum size of a snapshot's trailer: two sections and three checksums. */
export const SNAPSHOT_END_BYTES_MAX = 256;
/** The highest zxid that a number holds exactly, which limits epochs to below 2^21. */
export const ZXID_MAX = Number.MAX_SAFE_INTEGER;
/** Maximum size of a raw Snappy block. Writers use 32 KiB. */
export const SNAPPY_BLOCK_BYTES_MAX = 64 * 1024 * 1024;
