import { isDamage, openOrLeaveEmpty, whileLocked } from '../deferred-log.ts';
import type { StorageError } from '../errors.ts';
import { completeMove, isBeingMoved, placeOfGroups, setAside } from '../set-aside.ts';
import { SharedLog, type SharedLogOptions } from './shared-log.ts';

export interface JournalRepair {
  /** If false, damage is thrown. */
  readonly mayRepair: boolean;
  readonly nowMs: number;
  readonly onSetAside: (error: StorageError, aside: string) => void;
}

/**
 * Like `new SharedLog`, but moves a damaged journal aside together with its groups' snapshots. Each
 * group then finds its log empty.
 */
export function openJournalForRepair(options: SharedLogOptions, repair: JournalRepair): SharedLog {
  const place = placeOfGroups(options);
  const open = (): SharedLog => openOrLeaveEmpty(place, () => new SharedLog(options));
  if (isBeingMoved(place)) whileLocked(place, () => completeMove(place));
  try {
    return open();
  } catch (error) {
    if (!repair.mayRepair || !isDamage(error)) throw error;
    whileLocked(place, () => repair.onSetAside(error, setAside(place, repair.nowMs)));
    return open();
  }
}
