import { assert } from './assert.ts';

/** Maximum size of a snapshot chunk; larger records are split. */
export const SNAPSHOT_CHUNK_BYTES_MAX = 256 * 1024;
/** Granularity of session expiry: a session expires up to this much late, and never early. */
export const SESSION_BUCKET_MS = 50;
/**
 * Maximum time that one `advance` of the session tracker counts. A node that was frozen for longer
 * could not hear from clients, so the rest must not count against their sessions.
 */
export const SESSION_ADVANCE_MS_MAX = 250;
/** Maximum session ids in one message to the leader. */
export const TOUCHED_SESSIONS_MAX = 8192;
/** Maximum identities in one request. */
export const IDENTITIES_MAX = 255;
/**
 * Maximum znodes in a tree. A Set, as used for ephemerals, holds at most 2^24 entries, and a log
 * entry that cannot be applied would crash every node on every restart.
 */
export const ZNODES_MAX = 16_000_000;
/** The last sequence number. A parent that has had more children gets no more sequential ones. */
export const SEQUENCE_MAX = 2 ** 31 - 1;
/** Data up to this size is stored in shared pages, in slots that are multiples of SLOT_BYTES. */
export const SLAB_DATA_BYTES_MAX = 512;
export const SLOT_BYTES = 8;
export const DATA_PAGE_BYTES = 64 * 1024;
/** A list of children up to this size is copied directly from their rows into a reply. */
export const NAMES_BYTES_MAX = 128 * 1024;
/**
 * As in ZooKeeper, a digest is kept for every 128th index. The history covers a million entries.
 */
export const DIGEST_EVERY = 128;
export const DIGESTS_KEPT = 8192;
/** Maximum digests in one report to the other nodes. */
export const DIGESTS_REPORTED_MAX = 64;
/** Size of the entries that carry a replacement tree; each is applied in about a millisecond. */
export const REPLACEMENT_PIECE_BYTES = 64 * 1024;
/**
 * Maximum starting zxid of such a tree. Zxids serve as session ids, and those from 2^52 are local.
 */
export const REPLACEMENT_ZXID_MAX = 2 ** 52 - 2 ** 48;

assert(REPLACEMENT_PIECE_BYTES <= SNAPSHOT_CHUNK_BYTES_MAX, 'a piece is a chunk');
assert(SLAB_DATA_BYTES_MAX % SLOT_BYTES === 0, 'the longest data in a slot fills it');
assert(DATA_PAGE_BYTES >= 64 * SLAB_DATA_BYTES_MAX, 'little of a page is left over');
assert(SESSION_BUCKET_MS < SESSION_ADVANCE_MS_MAX, 'an advance passes at least one bucket');
assert(TOUCHED_SESSIONS_MAX * 8 < SNAPSHOT_CHUNK_BYTES_MAX, 'touches are small messages');
assert(SLOT_BYTES % 8 === 0, 'slots are 8-byte aligned');
assert(DIGESTS_REPORTED_MAX < DIGESTS_KEPT, 'reported digests are still in the history');
assert(ZNODES_MAX < 2 ** 24, 'all znodes fit a Set');
assert(
  2 * ZNODES_MAX * SLAB_DATA_BYTES_MAX < 2 ** 31 * SLOT_BYTES,
  'all data fills at most half a slab',
);
assert(IDENTITIES_MAX < 256, 'the count of identities fits one byte');
