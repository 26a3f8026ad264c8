import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import {
  Cluster,
  type NodeStatus,
  recoverCluster,
  restoreBackup,
  type Witness,
} from '@bellwether/cluster';
import { findFreePortBlock } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import { counter, type Counter, counterOn, site } from '../groups/hosts.ts';
import { temporaryDirectory } from '../support.ts';

const SECRET = 'a secret of enough characters';
const PATIENTLY = { timeout: 40_000 };

/** A witness whose record a test can change, and the log of its nodes. */
function witnessed() {
  const store: { value?: string | undefined } = {};
  const lines: string[] = [];
  const witness: Witness = {
    read: () => Promise.resolve(store.value),
    compareAndSet(expected, next) {
      const isSet = store.value === expected;
      if (isSet) store.value = next;
      return Promise.resolve(isSet);
    },
  };
  const logged = (text: string) => expect.poll(() => lines.join('\n'), PATIENTLY).toContain(text);
  return { store, logged, options: { witness, onEvent: (line: string) => void lines.push(line) } };
}

const indexIn = ({ value }: { value?: string | undefined }): number =>
  (JSON.parse(value!) as { index: number }).index;

const untilArmed = (...nodes: { status: NodeStatus }[]) =>
  expect.poll(() => nodes.every(({ status }) => status.witness?.isArmed), PATIENTLY).toBe(true);

async function pair() {
  const { options, ...rest } = witnessed();
  const { directory, start } = await site(2, { stateMachineFor: counter, ...options });
  const [one, two] = await Promise.all([start(1), start(2)]);
  const first = await counterOn(one, 'count');
  await first.propose(1);
  const second = await counterOn(two, 'count');
  await untilArmed(one, two, first, second);
  return {
    ...rest,
    start,
    one,
    two,
    first,
    second,
    dataOf: (id: number | string) => join(directory, `${id}`),
  };
}

describe('two hosts with a witness', { timeout: 120_000 }, () => {
  it('continue without either, and repair an empty disk', async () => {
    const { start, one, two, first, dataOf } = await pair();
    await two.stop();
    expect(await first.propose(1)).toBe(2);
    rmSync(dataOf(2), { recursive: true });
    const repaired = await start(2);
    const copy = await counterOn(repaired, 'count');
    await untilArmed(repaired, copy);
    await one.stop();
    expect(await copy.propose(1)).toBe(3);
  });

  it('serve no old state when the one that continued alone returns empty or rolled back', async () => {
    const { start, one, two, first, dataOf, logged, store } = await pair();
    cpSync(dataOf(1), dataOf('old'), { recursive: true, filter: (it) => !it.endsWith('lock') });
    const oldIndex = one.status.raft.lastIndex;
    await two.stop();
    await first.propose(1);
    await expect.poll(() => indexIn(store), PATIENTLY).toBeGreaterThan(oldIndex);
    await one.stop();

    const old = await start(1, { dataDir: dataOf('old') });
    await logged('the witness knows of later writes');
    await old.stop();
    const [empty, stale] = await Promise.all([start(1, { dataDir: dataOf('empty') }), start(2)]);
    await logged('node 1 has continued alone');
    await logged('until the witness lets the other voter continue');
    expect(stale.status.leadership.leaderId).toBe(0);
    await empty.stop();

    await start(1);
    await expect.poll(() => stale.missingCopy, PATIENTLY).toContain('has continued alone');
    expect(await (await counterOn(stale, 'count')).read(undefined)).toBe(2);
  });

  it('start neither empty, nor from an old copy of an only voter', async () => {
    const { start, one, two, dataOf, store } = await pair();
    await two.stop();
    await expect.poll(() => one.status.raft.membership.voters, PATIENTLY).toEqual([1]);
    await one.stop();
    cpSync(dataOf(1), dataOf('old'), { recursive: true });
    const later = await Promise.all([start(1), start(2)]);
    await untilArmed(...later);
    const { commitIndex } = later[0].status.raft;
    await expect.poll(() => indexIn(store), PATIENTLY).toBeGreaterThanOrEqual(commitIndex);
    await Promise.all(later.map((host) => host.stop()));

    const record = store.value;
    for (const folders of [['old'], ['empty1', 'empty2']]) {
      const hosts = await Promise.all(
        folders.map((it, at) => start(at + 1, { dataDir: dataOf(it) })),
      );
      for (const host of hosts) {
        await expect.poll(() => host.status.witness?.refusal, PATIENTLY).toContain('later writes');
        expect(host.status.leadership.leaderId).toBe(0);
      }
      await Promise.all(hosts.map((host) => host.stop()));
    }
    expect(store.value).toBe(record);
    store.value = undefined;
    const accepted = await start(1, { dataDir: dataOf('old') });
    expect(await (await counterOn(accepted, 'count')).propose(1)).toBe(2);
  });

  it('start without it only together, and not empty', async () => {
    const { start, one, two, first, logged, dataOf } = await pair();
    await two.stop();
    await first.propose(1);
    await one.stop();
    const refuse = () => Promise.reject(new Error('down'));
    const down = { witness: { read: refuse, compareAndSet: refuse } };
    const empty = await Promise.all(
      [1, 2].map((id) => start(id, { ...down, dataDir: dataOf(`empty${id}`) })),
    );
    await logged('waits for its witness');
    expect(empty.map(({ status }) => status.raft.lastIndex)).toEqual([0, 0]);
    await Promise.all(empty.map((host) => host.stop()));

    const alone = await start(1, down);
    await logged('or its witness');
    await logged('cannot check that its disk has the latest writes');
    expect(alone.status.leadership.leaderId).toBe(0);
    await start(2, down);
    expect(await (await counterOn(alone, 'count')).propose(1)).toBe(3);
  });

  it('replace a record that was deleted or restored', async () => {
    const { one, two, first, second, store, logged } = await pair();
    const ids = () => [one, two, first, second].map(({ status }) => status.witness?.stamp?.id);
    const [deleted] = ids();
    store.value = undefined;
    await logged('it was deleted');
    await expect.poll(ids, PATIENTLY).not.toContain(deleted);
    await untilArmed(one, two, first, second);
    const backup = store.value;
    await two.stop();
    expect(await first.propose(1)).toBe(2);
    store.value = backup;
    await logged('restored from a backup');
  });

  it('report a follower that may only read', async () => {
    const { start, one, two, store, logged } = await pair();
    await two.stop();
    await expect.poll(() => one.status.raft.membership.voters, PATIENTLY).toEqual([1]);
    const read = () => Promise.resolve(store.value);
    await start(2, { witness: { read, compareAndSet: () => Promise.reject(new Error('denied')) } });
    await logged('cannot be used: denied');
    await expect.poll(() => one.status.raft.membership.voters, PATIENTLY).toEqual([1, 2]);
    expect(one.status.witness?.isArmed).toBe(false);
  });

  it('give it up node by node', async () => {
    const { start, one, two, dataOf } = await pair();
    const without = { witness: undefined };
    await two.stop();
    await expect.poll(() => one.status.raft.membership.voters, PATIENTLY).toEqual([1]);
    const second = await start(2, without);
    await expect.poll(() => one.status.raft.membership.voters, PATIENTLY).toEqual([1, 2]);
    expect(one.status.witness?.isArmed).toBe(false);
    await one.stop();
    const first = await start(1, without);
    const nodes = [second, await counterOn(second, 'count')];
    const isPlainPair = ({ status }: { status: NodeStatus }): boolean => {
      const { voters, context } = status.raft.membership;
      return voters.length === 2 && !Buffer.from(context!).includes('"witness"');
    };
    await expect.poll(() => nodes.every(isPlainPair), PATIENTLY).toBe(true);
    await first.stop();
    rmSync(dataOf(1), { recursive: true });
    expect(await (await counterOn(await start(1, without), 'count')).read(undefined)).toBe(1);
  });
});

describe('discovered nodes with a witness', { timeout: 180_000 }, () => {
  it('wait for recovered or restored data, and fence the cluster that it replaces', async () => {
    const { options, logged } = witnessed();
    const directory = temporaryDirectory();
    const at = (name: string): string => join(directory, name);
    const port = await findFreePortBlock(4);
    const discovery = [`localhost:${port}`, `localhost:${port + 2}`];
    const start = async (name: string, signal?: AbortSignal, secret = SECRET): Promise<Counter> => {
      const own = { discovery, signal, dataDir: at(name), stateMachine: counter() };
      const node = await Cluster.start({
        ...options,
        ...own,
        secret,
      });
      onTestFinished(() => node.stop());
      return node;
    };
    const original = await start('original');
    await original.propose(5);
    await original.backup(at('backup'));
    await original.stop();

    const staging = new AbortController();
    const refused = start('staging', staging.signal, `not ${SECRET}`);
    await logged('which has another secret');
    staging.abort();
    await expect(refused).rejects.toMatchObject({ code: 'ABORTED' });

    const waiting = start('empty');
    await logged('which has its data on disk');
    await recoverCluster({
      from: [at('original')],
      to: [at('recovered')],
      stateMachine: counter(),
      confirm: () => true,
    });
    const nodes = await Promise.all([start('recovered'), waiting]);
    await untilArmed(...nodes);
    expect(await nodes[1].propose(1)).toBe(6);
    for (const node of nodes) await node.stop();

    for (const name of ['restored', 'again']) {
      await restoreBackup(at('backup'), { to: [at(name)] });
      const restored = await start(name);
      expect(await restored.propose(2)).toBe(7);
      await restored.stop();
    }
    const abort = new AbortController();
    const returned = start('original', abort.signal);
    await logged('has replaced this one');
    abort.abort();
    await expect(returned).rejects.toMatchObject({ code: 'ABORTED' });
  });
});
