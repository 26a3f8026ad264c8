import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { findFreePorts } from '@bellwether/testbed';
import { afterAll, beforeAll, it } from 'vitest';
import { EmptyProject } from './project.ts';

const project = new EmptyProject();
const children: ChildProcess[] = [];
const PATIENTLY = { timeout: 30_000 };

beforeAll(async () => {
  await project.copyInstalled('bellwether');
  await project.npx('bellwether', 'certificates', '--out', 'keys', '--node', 'localhost');
  project.write('node.js', readFileSync(new URL('library-node.mjs', import.meta.url), 'utf8'));
});

afterAll(async () => {
  await Promise.all(children.map(kill));
  project.remove();
});

async function kill(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  child.kill('SIGKILL');
  await once(child, 'exit');
}

/** A process that runs library-node.mjs. */
class Node {
  readonly child: ChildProcess;
  failedEntry: string | undefined;
  readonly #answers = new Map<number, (value: unknown) => void>();
  readonly #started: Promise<unknown>;

  constructor(options: object) {
    const where = { cwd: project.directory, serialization: 'advanced' } as const;
    this.child = fork('node.js', [JSON.stringify(options)], { ...where, execArgv: [] });
    children.push(this.child);
    this.#started = new Promise((resolve) => this.#answers.set(0, resolve));
    this.child.on('message', (message: { id?: number; value?: unknown; failedEntry?: string }) => {
      if (message.id === undefined) this.failedEntry = message.failedEntry;
      else this.#answers.get(message.id)?.(message.value);
    });
  }

  async ask(call: string, argument?: unknown): Promise<unknown> {
    await this.#started;
    const id = this.#answers.size;
    this.child.send({ id, call, argument });
    return new Promise((resolve) => this.#answers.set(id, resolve));
  }
}

/** Three nodes with host names and TLS. */
async function deployment(kind: string) {
  const ports = await findFreePorts(3);
  const peers = ports.map((port, at) => ({ id: at + 1, host: 'localhost', port }));
  const start = (id: number, more: object = {}): Node =>
    new Node({
      kind,
      version: 1,
      id,
      peers,
      dataDir: `data/${ports[0]}/${id}`,
      requestTimeoutMs: 100,
      // A busy machine must not change the leader.
      timing: { silenceMsMin: 1_500, silenceMsMax: 1_500, electionTicksMin: 300 },
      retention: { snapshotAfterBytes: 2_000, entriesKept: 0, segmentBytes: 16_384 },
      ...more,
    });
  const startAll = (more?: object) => [start(1, more), start(2, more), start(3, more)] as const;
  return { start, startAll };
}

const askAll = (nodes: readonly Node[], call: string): Promise<unknown[]> =>
  Promise.all(nodes.map((node) => node.ask(call)));
const killAll = (nodes: readonly Node[]) => Promise.all(nodes.map(({ child }) => kill(child)));

const KINDS = ['cluster', 'group'];

it.concurrent.for(KINDS)(
  'a %s keeps its values through an upgrade, a crash and an entry that stops every node',
  async (kind, { expect }) => {
    const { start, startAll } = await deployment(kind);
    const nodes: Node[] = [...startAll()];
    const values = new Map<number, unknown>();
    while (!(await nodes[1]!.ask('hasSnapshot'))) {
      const key = values.size;
      const value = { at: new Date(key), n: 2n ** 70n, tags: new Set(['x'.repeat(1_000)]) };
      values.set(key, value);
      expect(await nodes[1]!.ask('propose', { type: 'set', key, value })).toBe(values.size);
    }

    const deletion = { type: 'delete', key: 0 };
    for (const [at, node] of nodes.entries()) {
      await node.ask('stop');
      nodes[at] = start(at + 1, { version: 2 });
      await nodes[at].ask('barrier');
      if (at > 0) continue;
      expect(await nodes[0]!.ask('propose', deletion)).toEqual({ code: 'VERSION_NOT_SUPPORTED' });
    }
    await expect.poll(() => nodes[0]!.ask('lowestVersion'), PATIENTLY).toBe(2);
    values.delete(0);
    expect(await nodes[0]!.ask('propose', deletion)).toBe(values.size);

    await killAll(nodes);
    const restarted = startAll({ version: 2 });
    expect(await restarted[0].ask('readStale')).toEqual(values);

    await askAll(restarted, 'barrier');
    const failure = await restarted[0].ask('propose', { type: 'typo' });
    expect(failure).toEqual({ code: 'STATE_MACHINE_FAILED' });
    const id = restarted[0].failedEntry;
    await expect.poll(() => restarted.map((it) => it.failedEntry), PATIENTLY).toEqual([id, id, id]);
    await killAll(restarted);
    const [first, ...others] = startAll({ version: 2, skipEntries: [id] });
    const last = { type: 'set', key: 'last', value: 1 };
    expect(await first.ask('propose', last)).toBe(values.size + 1);

    await killAll(others);
    expect(await first.ask('proposeOrTimeOut', last)).toEqual({ code: 'TIMED_OUT' });
    await killAll([first]);
  },
);

it.concurrent.for(KINDS)(
  'the leader of a %s may block for 5 s, and then sees without yielding that it was replaced',
  async (kind, { expect }) => {
    const nodes = (await deployment(kind)).startAll();
    await askAll(nodes, 'barrier');
    const blocked = nodes.map((node) => node.ask('blockWhileHeld'));
    const [heldMs, reason] = (await Promise.race(blocked)) as [number, string];
    expect(heldMs).toBeGreaterThan(5_000);
    expect(reason).toContain('this node was deposed');
    await killAll(nodes);
  },
);
