import { describe, expect, it, onTestFinished } from 'vitest';
import type { RestoreSink } from '@bellwether/cluster';
import { Cluster, type ClusterError } from '@bellwether/cluster';
import { Accounts, bank, deposit, type Branch } from './accounts.ts';
import { temporaryDirectory } from '../support.ts';

/** Throws on a deposit to `mine`. */
class Fragile extends Accounts {
  override apply(...[command, context]: Parameters<Accounts['apply']>): number {
    if (command.to === 'mine') {
      this.balances.set('half done', 1);
      throw new Error('boom');
    }
    return super.apply(command, context);
  }
}

const failed = {
  code: 'STATE_MACHINE_FAILED',
  indeterminate: true,
  message: expect.stringMatching(
    /^node 1: the state machine threw in apply\(\) at index \d+ \(term 1, proposed by node 1\): Error: boom\. The node has stopped, .* fix the state machine on all nodes/,
  ) as string,
};

/** Small, so that snapshots come soon. */
const retention = { snapshotAfterBytes: 2_000, entriesKept: 0, segmentBytes: 16_384 };

async function depositMany(branch: Branch, count: number): Promise<void> {
  for (let i = 0; i < count; i += 50) {
    const some = Array.from({ length: 50 }, () => branch.cluster.propose(deposit('a')));
    await Promise.all(some);
  }
}

/** Deposits until the log has been compacted after a snapshot. */
async function depositUntilSnapshot(branch: Branch): Promise<void> {
  while (branch.cluster.status.raft.firstIndex === 1) await depositMany(branch, 50);
}

describe('a state machine that throws', () => {
  it('stops its node with the location, cause and remedy, and continues once fixed', async () => {
    let isRepaired = false;
    const { start, signal } = await bank(1, {
      createAccounts: () => (isRepaired ? new Accounts() : new Fragile()),
    });
    const first = await start(1);
    await first.cluster.propose(deposit('a'));
    await expect(first.cluster.propose(deposit('mine'))).rejects.toMatchObject(failed);
    await signal.until(() => first.failures.length === 1);
    expect(first.failures[0]).toMatchObject({ ...failed, indeterminate: false });
    expect(first.cluster.failure).toBe(first.failures[0]);
    const late = { code: 'STATE_MACHINE_FAILED', indeterminate: false };
    await expect(first.cluster.propose(deposit('a'))).rejects.toMatchObject(late);
    const stale = first.cluster.read({ account: 'a' }, { consistency: 'stale' });
    await expect(stale).rejects.toMatchObject(late);
    await first.cluster.stop();

    isRepaired = true;
    const second = await start(1);
    expect(await second.cluster.propose(deposit('mine'))).toBe(2);
    expect([...second.accounts.balances]).toEqual([
      ['a', 1],
      ['mine', 2],
    ]);
  });

  it('on one node alone leaves the others as they were', async () => {
    const { startAll, signal } = await bank(3, {
      createAccounts: (id) => (id === 1 ? new Fragile() : new Accounts()),
    });
    const branches = await startAll();
    const fragile = branches.find(({ id }) => id === 1);
    const others = branches.filter(({ id }) => id !== 1);
    expect(await others[0]?.cluster.propose(deposit('mine'))).toBe(1);
    await signal.until(() => fragile?.failures.length === 1);
    expect(await others[1]?.cluster.propose(deposit('mine'))).toBe(2);
    await signal.until(() => others.every(({ cluster }) => cluster.leadership.leaderId !== 1));
    for (const { failures } of others) expect(failures).toEqual([]);
  });

  it('is never found in a snapshot', async () => {
    let isRepaired = false;
    const { start, signal } = await bank(1, {
      more: { retention },
      createAccounts: () => (isRepaired ? new Accounts() : new Fragile()),
    });
    const first = await start(1);
    await depositUntilSnapshot(first);
    const before = first.accounts.balances.get('a');
    const load = Array.from({ length: 200 }, (_, i) =>
      first.cluster.propose(deposit(i === 20 ? 'mine' : 'a')),
    );
    await Promise.allSettled(load);
    await signal.until(() => first.failures.length === 1);
    await first.cluster.stop();
    isRepaired = true;
    const second = await start(1);
    await second.cluster.readBarrier();
    expect([...second.accounts.balances]).toEqual([
      ['a', (before ?? 0) + 199],
      ['mine', 1],
    ]);
  });

  it('that returns a promise is told that it must be synchronous', async () => {
    class Later extends Accounts {
      override apply(): number {
        return Promise.resolve(1) as never;
      }
    }
    const { start } = await bank(1, { createAccounts: () => new Later() });
    const { cluster } = await start(1);
    await expect(cluster.propose(deposit('a'))).rejects.toThrow(/apply\(\) returned a promise/);
  });

  it('in what it returned stops its node, too', async () => {
    class Coy extends Accounts {
      override apply(): number {
        return {
          get amount(): number {
            throw new Error('do not look');
          },
        } as never;
      }
    }
    const { start, signal } = await bank(1, { createAccounts: () => new Coy() });
    const branch = await start(1);
    await expect(branch.cluster.propose(deposit('a'))).rejects.toMatchObject({
      code: 'STATE_MACHINE_FAILED',
      indeterminate: true,
      message: expect.stringMatching(
        /threw in the result of apply\(\) at index \d+: Error: do not look/,
      ) as string,
    });
    await signal.until(() => branch.failures.length === 1);
  });

  it('in its snapshot is reported, keeps the log, and is retried later', async () => {
    let isBroken = true;
    class Secretive extends Accounts {
      override *snapshot(): Generator<Uint8Array, void> {
        yield* super.snapshot();
        if (isBroken) throw new Error('out of paper');
      }
    }
    const { start } = await bank(1, {
      more: { retention, checkSnapshots: false },
      createAccounts: () => new Secretive(),
    });
    const warnings: string[] = [];
    const onWarning = ({ message }: Error): void => void warnings.push(message);
    process.on('warning', onWarning);
    onTestFinished(() => void process.off('warning', onWarning));
    const branch = await start(1);
    while (warnings.length < 2) await depositMany(branch, 50);
    expect(warnings[0]).toMatch(/^snapshot failed: .* threw in snapshot\(\): Error: out of paper/);
    expect(branch.cluster.status.raft.firstIndex).toBe(1);

    isBroken = false;
    await depositUntilSnapshot(branch);
    await branch.cluster.stop();
    expect(branch.failures).toEqual([]);
    const { accounts } = await start(1);
    expect(accounts.balances).toEqual(branch.accounts.balances);
  });

  it('on every node names the entry, and skipEntries gets past that entry only', async () => {
    const { startAll, start, signal, peers } = await bank(3, {
      createAccounts: () => new Fragile(),
    });
    const branches = await startAll();
    const [{ cluster }] = branches;
    await cluster.propose(deposit('a'));
    const error = (await cluster
      .propose(deposit('mine'))
      .catch((it: unknown) => it)) as ClusterError;
    const { id = '', command } = error.entry ?? {};
    expect(error.message).toContain(`skipEntries: ['${id}']`);
    expect(JSON.parse(Buffer.from(command!).toString())).toEqual(deposit('mine'));
    await signal.until(() => branches.every(({ failures }) => failures.length === 1));
    expect(branches.map(({ failures }) => (failures[0] as ClusterError).entry?.id)).toEqual([
      id,
      id,
      id,
    ]);
    await Promise.all(branches.map((branch) => branch.cluster.stop()));

    const ofAnotherLog = id.replace(/-.*/, '-00000000');
    await expect(start(cluster.id, { skipEntries: [ofAnotherLog] })).rejects.toMatchObject({
      code: 'STATE_MACHINE_FAILED',
      entry: { id },
    });
    const lines: string[] = [];
    const skipping = { skipEntries: [id], onEvent: (line: string) => void lines.push(line) };
    const again = await Promise.all(peers.map((peer) => start(peer.id, skipping)));
    expect(await again[0]?.cluster.propose(deposit('a'))).toBe(2);
    for (const branch of again) expect(await branch.cluster.read({ sumOf: 'all' })).toBe(2);
    expect(lines.filter((line) => line.includes(`entry ${id} is skipped`))).toHaveLength(3);
  });

  it('in its restore fails the next start', async () => {
    class Forgetful extends Accounts {
      override restore(): RestoreSink {
        return { write: () => undefined, end: () => this.#explode() };
      }

      #explode(): void {
        throw new Error('unreadable');
      }
    }
    const { start } = await bank(1, { more: { retention, checkSnapshots: false } });
    const first = await start(1);
    await depositUntilSnapshot(first);
    await first.cluster.stop();
    await expect(start(1, { stateMachine: new Forgetful() })).rejects.toThrow(
      /threw in restore\(\)\.end\(\): Error: unreadable/,
    );
    expect((await start(1)).accounts.balances).toEqual(first.accounts.balances);
  });

  it('causes an uncaught exception if there is no listener, like any error event', async () => {
    const peers = [{ id: 1, host: '127.0.0.1', port: 0 }];
    const options = { id: 1, peers, dataDir: temporaryDirectory() };
    const listened = await Cluster.start({ ...options, stateMachine: new Fragile() });
    const heard = new Promise((resolve) => listened.once('error', resolve));
    const waiting = listened.propose(deposit('mine'));
    await expect(waiting).rejects.toMatchObject({ code: 'STATE_MACHINE_FAILED' });
    expect(await heard).toBe(listened.failure);
    await listened.stop();

    const dataDir = temporaryDirectory();
    const alone = await Cluster.start({ ...options, dataDir, stateMachine: new Fragile() });
    const uncaught = new Promise((resolve) => {
      const before = process.listeners('uncaughtException');
      process.removeAllListeners('uncaughtException');
      process.once('uncaughtException', (error) => {
        for (const listener of before) process.on('uncaughtException', listener);
        resolve(error);
      });
    });
    await expect(alone.propose(deposit('mine'))).rejects.toThrow('boom');
    expect(await uncaught).toBe(alone.failure);
    await alone.stop();
  });
});

describe('snapshots', () => {
  it('hold chunks of any size, which come back as they were', async () => {
    const chunks = [new Uint8Array(0), new Uint8Array(700_000).fill(7), Uint8Array.of(1, 2, 3)];
    class Bulky extends Accounts {
      restored: Uint8Array[] = [];
      override snapshot(): Iterable<Uint8Array> {
        return chunks;
      }
      override restore(): RestoreSink {
        return { write: (chunk) => this.restored.push(chunk.slice()), end: this.onChange };
      }
    }
    const { start } = await bank(1, { more: { retention, checkSnapshots: false } });
    const first = await start(1, { stateMachine: new Bulky() });
    await depositUntilSnapshot(first);
    await first.cluster.stop();
    const machine = new Bulky();
    await start(1, { stateMachine: machine });
    expect(machine.restored.map(({ length }) => length)).toEqual([0, 700_000, 3]);
    expect(Buffer.compare(machine.restored[1]!, chunks[1]!)).toBe(0);
  });
});
