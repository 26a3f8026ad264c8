/*
 * A restore, or a restart from the survivors, may lose claims of ticks. The state that it installs
 * therefore has a mark in each application's `members` znode: `{"isRolledBack": true}`. The first
 * scheduler that finds the mark adds the time, `untilMs`, which is after every claim that was lost.
 * Servers restore a backup unchanged. There, a scheduler sets the mark when it sees the zxids' leap.
 */
import { type Client, isClientError } from '@bellwether/client';
import type { StoredZnode } from '@bellwether/coordination';
import { checkAppFormat, decodeKnown } from '../app-format.ts';
import { APPS_PATH } from '../app-znodes.ts';
import { EPOCHS_ABOVE_BACKUP } from '../../common/restored-epochs.ts';

interface Mark {
  readonly isRolledBack: true;
  readonly isImport?: boolean;
  readonly untilMs?: number;
}

/** Jobs that were last written before `zxid` may have lost their claims up to `untilMs`. */
export interface Rollback {
  readonly zxid: number;
  readonly untilMs: number;
  /** True if a backup was restored into a cluster without jobs, or before the replicas started. */
  readonly isImport: boolean;
}

/** A takeover from ZooKeeper leaps as far. Taking it for a restore only drops the ticks then due. */
export const RESTORE_LEAP_MIN = (EPOCHS_ABOVE_BACKUP - 1) * 2 ** 32;

const MARK: Mark = { isRolledBack: true };
const MARKED_PATH = new RegExp(`^${APPS_PATH}/[^/]+/members$`);

/** To be applied to each znode of a state that replaces a later one. */
export function markRollback(znode: StoredZnode, mark = MARK): StoredZnode {
  if (!MARKED_PATH.test(znode.path)) return znode;
  return { ...znode, data: Buffer.from(JSON.stringify(mark)) };
}

/** Returns `markRollback` for a restore that is about to replace the application's state. */
export async function markerForRestore(
  client: Client,
  root: string,
): Promise<(znode: StoredZnode) => StoredZnode> {
  const isImport = await Promise.all([client.sync(root), client.exists(`${root}/crons`)]).then(
    ([, stat]) => stat === null,
    // The restore itself reports a cluster that cannot be reached.
    () => false,
  );
  return (znode) => {
    checkAppFormat(znode);
    return markRollback(znode, { ...MARK, isImport });
  };
}

/**
 * Returns the application's latest rollback, if it had one.
 *
 * @param zxids of the job's last write, or 0, and of its present lock
 * @param latestMs returns the latest tick that any replica can have claimed by now
 */
export async function readRollback(
  client: Client,
  root: string,
  zxids: { readonly written: number; readonly locked: number },
  latestMs: () => number,
): Promise<Rollback | undefined> {
  const path = `${root}/members`;
  for (;;) {
    try {
      const { data, stat } = await client.getData(path);
      const stored = decodeKnown<Mark>(path, data, (it) => it.isRolledBack === true);
      const { isRolledBack, isImport = false, untilMs } = stored ?? {};
      const isFresh = isRolledBack === true && untilMs === undefined;
      const leap = zxids.locked - Math.max(zxids.written, stat.mzxid);
      if (!isFresh && leap < RESTORE_LEAP_MIN) {
        if (untilMs === undefined) return undefined;
        return { zxid: stat.mzxid, untilMs: Math.min(untilMs, latestMs()), isImport };
      }
      // A restore ends all sessions, so a replica in its first one has started afterwards.
      const isNew = client.sessionNumber === 1;
      const mark: Mark = { ...MARK, isImport: isFresh ? isImport : isNew, untilMs: latestMs() };
      await client.setData(path, JSON.stringify(mark), { version: stat.version });
    } catch (error) {
      if (isClientError(error, 'noNode')) return undefined;
      if (!isClientError(error, 'badVersion')) throw error;
    }
  }
}
