import { realTime } from '@bellwether/basics';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { InteractiveTransaction } from '../../src/index.ts';
import { TRANSACTION_LIMITS } from '../../src/limits.ts';
import { TimeLimit } from '../../src/transactions/time-limit.ts';
import { countOf, NOTES, useHosts } from '../node/support.ts';

const newDatabase = useHosts(3);
const migrations = [NOTES];
const ADD = "INSERT INTO notes (body) VALUES ('a')";

const timedOut = (cause: string) => ({
  reason: { code: 'TRANSACTION_TIMED_OUT', message: expect.stringContaining(cause) },
});

async function workUntil(tx: InteractiveTransaction, isDone: () => boolean): Promise<void> {
  while (!isDone()) await tx.get('SELECT 1');
}

/** Starts the default limit of a transaction that runs nothing, on fake timers. */
function errorsOfIdle(holdsUpOthers: () => boolean): Error[] {
  vi.useFakeTimers();
  const spies = [
    vi.spyOn(realTime, 'clearTimeout').mockImplementation((timer) => clearTimeout(timer)),
    vi.spyOn(realTime, 'nowMs').mockImplementation(Date.now),
    vi.spyOn(realTime, 'setTimeout').mockImplementation((action, ms) => setTimeout(action, ms)),
  ];
  onTestFinished(() => {
    for (const spy of spies) spy.mockRestore();
    vi.useRealTimers();
  });
  const errors: Error[] = [];
  const idle = { holdsUpOthers, onTimedOut: (it: Error) => errors.push(it) };
  const limit = new TimeLimit(idle, undefined);
  onTestFinished(() => limit.stop());
  return errors;
}

describe('the time limit of a transaction', { timeout: 60_000 }, () => {
  it('spares one that works alone, also from the comparison of replicas', async () => {
    const start = () => newDatabase().startAll({ migrations });
    const clusters = await Promise.all([start(), start()]);
    const seeds = clusters.map(async (dbs, at) => {
      const db = dbs.find((it) => (it.cluster.leadership.role === 'leader') === (at === 0))!;
      const other = dbs.find((it) => it !== db)!;
      await db.run(ADD);
      const tx = await db.begin();
      const endMs = performance.now() + 1.6 * TRANSACTION_LIMITS.timeoutMs;
      await workUntil(tx, () => performance.now() > endMs);
      const late = other.run(ADD);
      await workUntil(tx, () => performance.now() > endMs + 4 * TRANSACTION_LIMITS.sampleMs);
      await tx.run(ADD);
      await tx.commit();
      await late;
      return countOf(db);
    });
    expect(await Promise.all(seeds)).toEqual([3, 3]);
  });

  it('spares one that pauses while nothing waits, and ends one that is forgotten', () => {
    const errors = errorsOfIdle(() => false);
    vi.advanceTimersByTime(TRANSACTION_LIMITS.idleMsMax - 1000);
    expect(errors).toEqual([]);
    vi.advanceTimersByTime(2000);
    expect(errors).toMatchObject([timedOut('ran no statement for 300000 ms').reason]);
  });

  it('lets a write wait only a second for one that has long been idle', () => {
    let isWaiting = false;
    const errors = errorsOfIdle(() => isWaiting);
    const wait = (ms: number): void => {
      isWaiting = false;
      vi.advanceTimersByTime(30_000);
      isWaiting = true;
      vi.advanceTimersByTime(ms);
    };
    for (let upkeep = 0; upkeep < 5; upkeep++) wait(TRANSACTION_LIMITS.upkeepWaitMs);
    expect(errors).toEqual([]);
    wait(1100);
    expect(errors).toMatchObject([timedOut('and ran no statement for the last').reason]);
  });

  it('ends one that holds up others or exceeds a chosen limit, and says which', async () => {
    const start = () => newDatabase().startAll({ migrations });
    const [[bypassed, bypass], [local], [remote, waiter], [counted], [chosen]] = await Promise.all([
      start(),
      start(),
      start(),
      start(),
      start(),
    ]);
    const busy = async (db: typeof local, write: () => Promise<unknown>) => {
      const tx = await db.begin();
      const [work] = await Promise.allSettled([workUntil(tx, () => false), write()]);
      if (work.status === 'rejected') throw work.reason;
    };
    const outcomes = await Promise.allSettled([
      bypassed.transaction(() => bypass.run(ADD).then(() => new Promise(() => undefined))),
      busy(local, () => local.run(ADD)),
      busy(remote, () => waiter.transaction((tx) => tx.run(ADD))),
      busy(counted, () => counted.run('INSERT INTO notes (body) VALUES (last_insert_rowid())')),
      chosen.with({ transactionTimeoutMs: 200 }).transaction((tx) => workUntil(tx, () => false)),
    ]);
    expect(outcomes).toMatchObject([
      timedOut('a write that bypasses tx'),
      timedOut('held up other writes for 5000 ms. Split it'),
      timedOut('held up other writes for 5000 ms. Split it'),
      timedOut('held up other writes for 5000 ms. Split it'),
      timedOut('its time limit of 200 ms'),
    ]);
  });
});
