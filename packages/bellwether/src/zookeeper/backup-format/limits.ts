import { assert } from '../../common/assert.ts';
import { EPOCHS_ABOVE_BACKUP } from '../../common/restored-epochs.ts';

export const BACKUP_LIMITS = {
  /** Bytes of a backup, written or read in one turn of the event loop. */
  sliceBytes: 64 * 1024,
  /** Znodes measured in one turn of the event loop. */
  sliceZnodes: 2_000,
  /**
   * Entries of a restore that are proposed and not yet applied. This bounds the delay of a client's
   * write.
   */
  piecesInFlightMax: 16,
  /** The time for all members to confirm that they support restores. */
  featureCheckMsMax: 3_000,
  /** The time for a leader to commit an entry, or to confirm that a node is up to date. */
  leaderMsMax: 20_000,
  /** The idle timeout of a backup's upload or download. */
  idleMsMax: 30_000,
  /**
   * The leader abandons a restore that makes no progress for this long, because its node is gone.
   */
  abandonedAfterMs: 60_000,
  epochsAboveBackup: EPOCHS_ABOVE_BACKUP,
  /**
   * A recovered cluster skips this many more, because the lost nodes may have had restores since.
   */
  epochsOfLostNodes: 900,
  /** The time for a group that a restore has created to get a leader on all of its nodes. */
  newGroupMsMax: 30_000,
} as const;

assert(
  BACKUP_LIMITS.idleMsMax + BACKUP_LIMITS.leaderMsMax < BACKUP_LIMITS.abandonedAfterMs,
  'a running node abandons its own restore first',
);
