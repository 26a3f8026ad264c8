import { assert } from '../../common/assert.ts';

/** Every bound of backups and restores. Bytes and milliseconds are named as such. */
export const BACKUP_LIMITS = {
  /** Bytes of a backup, written or read in one turn of the event loop. */
  sliceBytes: 64 * 1024,
  /** Measured in one turn of the event loop. */
  sliceZnodes: 2_000,
  /** Entries of a restore that are proposed and not yet applied: a client's write waits behind no more. */
  piecesInFlightMax: 16,
  /** For all members to say that they understand a restore. */
  featureCheckMsMax: 3_000,
  /** For a leader to commit an entry, or to confirm that a node is up to date. */
  leaderMsMax: 20_000,
  /** For whoever sends or takes a backup to go on. */
  idleMsMax: 30_000,
  /** Without a new piece, before the leader has a restore dropped: its node is gone. */
  abandonedAfterMs: 60_000,
  /** A restored cluster begins so many epochs above the file, whose own cluster may have had elections since. */
  epochsAboveBackup: 100,
  /** A recovered cluster leaps this many more: the lost nodes may have had restores since. */
  epochsOfLostNodes: 900,
  /** For a group that a restore has created to elect a leader on all of its nodes. */
  newGroupMsMax: 30_000,
} as const;

assert(
  BACKUP_LIMITS.idleMsMax + BACKUP_LIMITS.leaderMsMax < BACKUP_LIMITS.abandonedAfterMs,
  'a node that lives gives up its restore itself',
);
