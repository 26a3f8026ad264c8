/* A replica's own writes, for which no program waits: comparisons, and the marks of the outbox. */
import { realTime } from '@bellwether/basics';
import { TRANSACTION_LIMITS } from '../limits.ts';
import { type Replica, untimed } from '../replica.ts';
import type { Command } from '../sql/command-codec.ts';
import { type LockState, UNLOCKED } from '../sql/write-lock.ts';
import type { Outcome } from '../sql/writer.ts';

const lockOf = ({ machine }: Replica): LockState => machine.state?.writer.lock ?? UNLOCKED;

const isSameTransaction = (before: LockState, now: LockState): boolean =>
  now.queue[0]?.isExclusive === true && now.lastWrite === before.lastWrite;

/**
 * Leaves the queue until a long transaction has ended, which would otherwise be rolled back for
 * holding up a write. The command may be executed twice.
 *
 * @throws as `WriteQueue.write`
 */
export async function writeUpkeep(replica: Replica, command: Command): Promise<Outcome> {
  for (;;) {
    const withdrawn = new AbortController();
    let seen = lockOf(replica);
    const timer = realTime.setInterval(() => {
      if (isSameTransaction(seen, lockOf(replica))) withdrawn.abort();
      else seen = lockOf(replica);
    }, TRANSACTION_LIMITS.upkeepWaitMs);
    try {
      return await replica.writes.write(command, untimed(withdrawn.signal));
    } catch (error) {
      if (!withdrawn.signal.aborted) throw error;
    } finally {
      realTime.clearTimeout(timer);
    }
    await transactionEnded(replica, seen);
  }
}

/** Also resolves when the holder has gone silent, because only a waiter can end its lease. */
function transactionEnded(replica: Replica, seen: LockState): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      realTime.clearTimeout(silence);
      replica.machine.off('lock', onLock);
      resolve();
    };
    const onLock = (): void =>
      isSameTransaction(seen, lockOf(replica)) ? void silence.refresh() : end();
    const silence = realTime.setTimeout(end, seen.queue[0]!.leaseMs).unref();
    replica.machine.on('lock', onLock);
    onLock();
  });
}
