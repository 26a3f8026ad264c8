import { existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { StateDamaged } from '@bellwether/cluster';
import { decodePreamble } from '@bellwether/cluster/internal';
import { openNewestSnapshot, RealFileSystem } from '@bellwether/storage';
import { describe, expect, it } from 'vitest';
import { append, appendUntilCompacted, diskFull, Ledger, ledgers } from './ledger.ts';
import { POLL, range, stateOf } from './ledger.ts';

/** Three nodes, of which the third is stopped and needs a snapshot. */
async function withLaggard() {
  const cluster = await ledgers(3);
  const [first, second, third] = await cluster.startThree();
  await third.cluster.stop();
  const end = await appendUntilCompacted([first, second], 0);
  const copies = (): number => first.ledger.counts.snapshots + second.ledger.counts.snapshots;
  return { ...cluster, first, second, end, copies };
}

/** Holds a hook until `open` is called. */
function gate() {
  let open = (): void => undefined;
  const opened = new Promise<void>((resolve) => (open = resolve));
  const state = { calls: 0, open, hook: () => ((state.calls += 1), opened) };
  return state;
}

/** Throws `error` the first `times` times. */
function failing(times: number, error: () => Error): () => void {
  return () => {
    if (times-- > 0) throw error();
  };
}

function hasCheckpoint(dataDir: string): boolean {
  const reader = openNewestSnapshot(new RealFileSystem(), dataDir, 'bellwether');
  const { isCheckpoint } = decodePreamble(reader?.readChunk());
  reader?.close();
  return isCheckpoint;
}

describe('a replica with a durable state machine', () => {
  it('catches up from one copy while writes continue, and the copies are then removed', async () => {
    const { start, first, second, end, copies, dataDirOf } = await withLaggard();
    const [sending, restoring] = [gate(), gate()];
    for (const { ledger } of [first, second]) ledger.hooks.snapshot = sending.hook;
    const ledger = new Ledger();
    ledger.hooks.restore = restoring.hook;
    const third = await start(3, ledger);
    await expect.poll(() => sending.calls, POLL).toBe(1);
    await append(first.cluster, end, end + 500);
    sending.open();
    await expect.poll(() => restoring.calls, POLL).toBe(1);
    const read = third.cluster.read(undefined, { consistency: 'stale' });
    const last = await appendUntilCompacted([first, second], end + 500);
    restoring.open();
    expect((await read).length).toBeGreaterThanOrEqual(end);
    expect(await third.cluster.read(undefined)).toEqual(range(0, last));
    expect([copies(), ledger.counts.restores]).toEqual([1, 1]);
    await first.cluster.propose(last);
    const checkpoints = () => [1, 2, 3].map(dataDirOf).map(hasCheckpoint);
    await expect.poll(checkpoints, POLL).toEqual([true, true, true]);
  });

  it('repeats a restore that a stop interrupted', async () => {
    const { start, end, dataDirOf } = await withLaggard();
    const ledger = new Ledger();
    ledger.hooks.restore = () => Promise.reject(new Error('power cut'));
    const interrupted = await start(3, ledger);
    await expect.poll(() => interrupted.failures[0]?.message, POLL).toContain('power cut');
    await interrupted.cluster.stop();
    expect(existsSync(`${stateOf(dataDirOf(3))}.restoring`)).toBe(true);
    const { cluster } = await start(3);
    expect(await cluster.read(undefined)).toEqual(range(0, end));
  });

  it('repeats a snapshot that failed, and a restore that met a full disk', async () => {
    const { start, first, second, end } = await withLaggard();
    const snapshot = failing(1, () => new Error('not now'));
    for (const { ledger } of [first, second]) ledger.hooks.snapshot = snapshot;
    const ledger = new Ledger();
    ledger.hooks.restore = failing(1, diskFull);
    const third = await start(3, ledger);
    expect(await third.cluster.read(undefined)).toEqual(range(0, end));
    expect(ledger.counts.restores).toBe(2);
    expect([...first.events, ...second.events].join()).toContain('snapshot(): Error: not now');
    expect(first.ledger.counts.openSnapshots + second.ledger.counts.openSnapshots).toBe(0);
  });

  it.each(['apply', 'commit'] as const)('waits out a full disk in %s()', async (step) => {
    const { start } = await ledgers(1);
    const { cluster, ledger, events } = await start(1);
    await cluster.propose(0);
    ledger.hooks[step] = failing(2, diskFull);
    expect(await Promise.all([1, 2, 3].map((value) => cluster.propose(value)))).toEqual([2, 3, 4]);
    expect(await cluster.read(undefined)).toEqual(range(0, 4));
    expect(events.filter((text) => /is full|space again/.test(text))).toHaveLength(2);
  });

  it.each(['apply', 'commit', 'flush'] as const)(
    'stops at any other error of %s()',
    async (step) => {
      const { start } = await ledgers(1);
      const { cluster, ledger, failures } = await start(1);
      await cluster.propose(0);
      ledger.hooks[step] = failing(1, () => new Error('EIO'));
      const writing = async (): Promise<void> => {
        for (;;) await cluster.propose(1);
      };
      await expect(writing()).rejects.toMatchObject({ code: 'STATE_MACHINE_FAILED' });
      expect(failures[0]?.message).toContain(`${step}()`);
      await expect.poll(() => ledger.directory, POLL).toBeUndefined();
    },
  );

  it("replaces a state that lacks its commits after a full disk with a peer's", async () => {
    const { startThree, dataDirOf } = await ledgers(3);
    const [first, , third] = await startThree();
    await append(first.cluster, 0, 10);
    await third.cluster.readBarrier();
    third.ledger.hooks.commit = failing(1, () => {
      writeFileSync(join(stateOf(dataDirOf(3)), 'current'), '[0,[]]');
      return diskFull();
    });
    await expect(third.cluster.propose(10)).rejects.toMatchObject({ code: 'OUTCOME_UNKNOWN' });
    expect(await third.cluster.read(undefined)).toEqual(range(0, 11));
    expect(third.failures).toEqual([]);
  });

  it("replaces a state that turns out to be damaged or different with a peer's", async () => {
    const { startThree } = await ledgers(3, { onDivergence: () => undefined });
    const [first, second, third] = await startThree();
    await append(first.cluster, 0, 10);
    await third.cluster.readBarrier();
    third.ledger.hooks.apply = failing(1, () => new StateDamaged('a bad page'));
    await expect(third.cluster.propose(10)).rejects.toMatchObject({ code: 'OUTCOME_UNKNOWN' });
    expect(await third.cluster.read(undefined)).toEqual(range(0, 11));
    await expect.poll(() => third.cluster.status.repairs?.damage, POLL).toBe(1);

    await second.cluster.readBarrier();
    second.ledger.values.pop();
    await first.cluster.propose(11);
    await expect.poll(() => second.ledger.counts.restores, POLL).toBe(1);
    expect(await second.cluster.read(undefined)).toEqual(range(0, 12));
    expect([...second.failures, ...third.failures]).toEqual([]);
  });

  it.each([
    ['deleted', (state: string) => rmSync(state, { recursive: true })],
    ['damaged', (state: string) => writeFileSync(join(state, 'current'), '[')],
  ])("copies a peer's state if its own was %s while it was stopped", async (_how, harm) => {
    const { start, startThree, dataDirOf } = await ledgers(3);
    const nodes = await startThree();
    const end = await appendUntilCompacted(nodes, 0);
    await nodes[2].cluster.stop();
    harm(stateOf(dataDirOf(3)));
    const { cluster } = await start(3);
    expect(await cluster.read(undefined)).toEqual(range(0, end));
  });

  it('writes back a state whose directory is deleted on all running nodes', async () => {
    const { startThree, dataDirOf } = await ledgers(3);
    const nodes = await startThree();
    const end = await appendUntilCompacted(nodes, 0);
    await Promise.all(nodes.map(({ cluster }) => cluster.readBarrier()));
    for (const id of [1, 2, 3]) rmSync(stateOf(dataDirOf(id)), { recursive: true });
    await nodes[0].cluster.propose(end);
    await Promise.all(nodes.map(({ cluster }) => cluster.stop()));
    for (const { cluster } of await startThree()) {
      expect(await cluster.read(undefined)).toEqual(range(0, end + 1));
    }
  });

  it("copies a peer's state if its own went with its files", async () => {
    const { startThree, dataDirOf } = await ledgers(3);
    const [, , { cluster, ledger, events }] = await startThree();
    await append(cluster, 0, 10);
    ledger.snapshot = async function* () {};
    rmSync(stateOf(dataDirOf(3)), { recursive: true });
    await expect.poll(() => events.join(), POLL).toContain("is rebuilt from a peer's snapshot");
    expect(await cluster.read(undefined)).toEqual(range(0, 10));
  });

  it('leaves its files in place if an empty state cannot be opened either', async () => {
    const { start, dataDirOf } = await ledgers(1);
    const { cluster } = await start(1);
    await cluster.propose(7);
    await cluster.stop();
    const broken = new Ledger();
    broken.open = () => {
      throw new StateDamaged('a bug');
    };
    await expect(start(1, broken)).rejects.toThrow('a bug');
    expect(readdirSync(join(dataDirOf(1), 'damaged'))).toEqual([]);
    expect(readdirSync(stateOf(dataDirOf(1)))).toContain('current');
  });

  it('sets aside a state whose log was lost, but only once a leader replaces it', async () => {
    const { start, startThree, dataDirOf } = await ledgers(3);
    const nodes = await startThree();
    await append(nodes[2].cluster, 0, 10);
    for (const { cluster } of nodes) await cluster.stop();
    for (const name of readdirSync(dataDirOf(3))) {
      if (name.startsWith('log-')) rmSync(join(dataDirOf(3), name));
    }
    const third = await start(3);
    expect(existsSync(join(stateOf(dataDirOf(3)), 'current'))).toBe(true);
    await Promise.all([start(1), start(2)]);
    expect(await third.cluster.read(undefined)).toEqual(range(0, 10));
    expect(third.events.join()).toMatch(/but the log ends at 0\. Its files are kept in .*damaged/);
  });
});
