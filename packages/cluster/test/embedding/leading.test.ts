import { followFakeTimers } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { isClusterError, type LeaderTerm } from '@bellwether/cluster';
import { realTime } from '@bellwether/basics';
import { EMBEDDING_LIMITS } from '../../src/shared/embedding/limits.ts';
import { bank, deposit, sharedBank, type Branch, type Command } from './accounts.ts';

/** Long timeouts, so that a busy machine causes no election. */
const timing = { silenceMsMin: 900, silenceMsMax: 900 };
const shared = sharedBank(3, { timing });

/** Resolves with the next term that the node leads in; `end` ends the work. */
function nextTerm(branch: Branch) {
  const controller = new AbortController();
  let done: Promise<void> | undefined;
  const term = new Promise<LeaderTerm<Command, number>>((resolve) => {
    done = branch.cluster.lead(resolve, { signal: controller.signal });
  });
  return { term, done, end: () => controller.abort() };
}

const aborted = (signal: AbortSignal): Promise<unknown> =>
  new Promise((resolve) => signal.addEventListener('abort', () => resolve(signal.reason)));

const block = (ms: number): unknown =>
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

describe('leadership', () => {
  it('is a signal that aborts when another node takes over the work', async () => {
    const [first, second] = await shared.all();
    const mine = nextTerm(first);
    const theirs = nextTerm(second!);
    const term = await mine.term;
    expect(term).toMatchObject({ term: first.cluster.leadership.term, isHeld: true });
    expect(await term.propose(deposit('a'))).toBe(1);

    const ended = aborted(term.signal);
    await first.cluster.transferLeadership(second!.id);
    expect(await ended).toMatchObject({ code: 'LEADERSHIP_LOST' });
    expect(term.isHeld).toBe(false);
    await expect(term.propose(deposit('a'))).rejects.toMatchObject({ code: 'LEADERSHIP_LOST' });
    const later = await theirs.term;
    expect(later.fencingToken).toBeGreaterThan(term.fencingToken);
    mine.end();
    theirs.end();
    await Promise.all([mine.done, theirs.done]);
    expect(later.signal.aborted).toBe(true);
  });

  it('aborts its signal on a possible loss, long before the node steps down', async () => {
    const { startAll, start } = await bank(3);
    const [leader, ...others] = await startAll();
    const { term } = nextTerm(leader);
    const { signal } = await term;
    const ended = aborted(signal);
    const roleThen = ended.then(() => leader.cluster.leadership.role);
    await Promise.all(others.map(({ cluster }) => cluster.stop()));
    expect(await ended).toMatchObject({
      message: expect.stringMatching(
        /not connected to a majority|no majority has confirmed it/,
      ) as string,
    });
    expect(await roleThen).toBe('leader');
    await start(others[0]!.id);
    await leader.cluster.readBarrier();
  });

  it('outlasts a blocked event loop', async () => {
    const [leader] = await shared.all();
    const { term, end } = nextTerm(leader);
    const held = await term;
    block(2 * timing.silenceMsMin);
    expect(held.isHeld).toBe(true);
    await held.propose(deposit('blocked'));
    expect(held.signal.aborted).toBe(false);
    end();
  });

  it("rejects with the work's error, unless the term was already over", async () => {
    const [leader, other] = await shared.all();
    await expect(leader.cluster.lead(() => Promise.reject(new Error('no coffee')))).rejects.toThrow(
      'no coffee',
    );
    const controller = new AbortController();
    let begin = (): void => undefined;
    const began = new Promise<void>((resolve) => (begin = resolve));
    const leading = leader.cluster.lead(
      async ({ signal }) => {
        begin();
        throw await aborted(signal);
      },
      { signal: controller.signal },
    );
    await began;
    await leader.cluster.transferLeadership(other!.id);
    controller.abort();
    await leading;
  });

  it('ends with the node', async () => {
    const { startAll } = await bank(1, { more: { timing } });
    const [leader] = await startAll();
    const { term, done } = nextTerm(leader);
    const { signal } = await term;
    await leader.cluster.stop();
    await done;
    expect(signal.aborted).toBe(true);
    await leader.cluster.lead(() => expect.unreachable('nobody leads any more'));
  });
});

describe('a command proposed in a term', () => {
  it('is executed in that term or never', async () => {
    let branches = await shared.all();
    let done = 0;
    let lost = 0;
    for (let round = 0; round < 20 && lost === 0; round++) {
      const [leader, target] = branches;
      const { term, end } = nextTerm(leader);
      const { propose } = await term;
      const transferred = leader.cluster.transferLeadership(target!.id);
      const load = Array.from({ length: 500 }, () => propose(deposit('b')));
      // Commands held back during the transfer reach the next leader, which rejects them.
      for (const result of await Promise.allSettled(load)) {
        if (result.status === 'fulfilled') done += 1;
        else if (isClusterError(result.reason, 'LEADERSHIP_LOST')) lost += 1;
        else throw result.reason;
      }
      await transferred;
      end();
      branches = await shared.all();
    }
    expect(lost).toBeGreaterThan(0);
    for (const { cluster } of branches) expect(await cluster.read({ account: 'b' })).toBe(done);
  });
});

describe('a transfer of leadership', () => {
  it('resolves when the target leads, or immediately if it already does', async () => {
    const [leader, other] = await shared.all();
    await leader.cluster.transferLeadership(other!.id);
    await leader.cluster.transferLeadership(other!.id);
    expect(leader.cluster.leadership.leaderId).toBe(other!.id);
    expect((await shared.all())[0]).toBe(other);
  });

  it('is refused by a follower, and to a non-voter', async () => {
    const [leader, other, third] = await shared.all();
    await expect(other!.cluster.transferLeadership(third!.id)).rejects.toMatchObject({
      code: 'NOT_LEADER',
      message: expect.stringContaining(`the leader is node ${leader.id}`) as string,
    });
    await expect(leader.cluster.transferLeadership(9)).rejects.toMatchObject({
      code: 'TRANSFER_FAILED',
      message: expect.stringContaining('node 9 is not one of the voters') as string,
    });
  });

  it('ends when the node stops, and does nothing afterwards', async () => {
    const { startAll } = await bank(3, { more: { timing } });
    const [leader, other] = await startAll();
    await other!.cluster.stop();
    const transfer = leader.cluster.transferLeadership(other!.id, { timeoutMs: Infinity });
    const ended = expect(transfer).rejects.toMatchObject({ code: 'STOPPED', indeterminate: true });
    await leader.cluster.stop();
    await ended;
    await expect(leader.cluster.transferLeadership(other!.id)).rejects.toMatchObject({
      code: 'STOPPED',
      indeterminate: false,
    });
  });

  it('to an absent node ends within its timeout', async () => {
    const [leader, other] = await shared.all();
    await other!.cluster.stop();
    await expect(
      leader.cluster.transferLeadership(other!.id, { timeoutMs: 50 }),
    ).rejects.toMatchObject({ code: 'TIMED_OUT' });
    onTestFinished(followFakeTimers(realTime));
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    const patient = leader.cluster.transferLeadership(other!.id, { timeoutMs: undefined });
    vi.advanceTimersByTime(EMBEDDING_LIMITS.transferMsMax);
    await expect(patient).rejects.toMatchObject({ code: 'TIMED_OUT' });
    vi.useRealTimers();
    expect(await leader.cluster.propose(deposit('last'))).toBe(1);
  });
});
