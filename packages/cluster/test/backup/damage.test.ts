/* The directories of three stopped hosts are damaged in many ways, and read as a recovery reads them. */
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync } from 'node:fs';
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { backupStoppedNodes, ClusterHost, jsonCodec, jsonRestore } from '@bellwether/cluster';
import { jsonSnapshot, recoverCluster, type StateMachine } from '@bellwether/cluster';
import { findFreePorts } from '@bellwether/testbed';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { temporaryDirectory } from '../support.ts';

/** `short` has no snapshot. `long` has one, and entries after it. */
const WRITES = { short: 12, long: 60 };
const PADDING = 'x'.repeat(100);
const upTo = (count: number): number[] => Array.from({ length: count }, (_, at) => at);

function list(state: number[] = []): StateMachine<string> {
  return {
    codec: jsonCodec(),
    apply: (command) => state.push(Number.parseInt(command.slice(command.indexOf(' ')), 10)),
    snapshot: () => jsonSnapshot(state),
    restore: () => jsonRestore<number[]>((saved) => void state.splice(0, Infinity, ...saved)),
  };
}

let original: string;

beforeAll(async () => {
  original = mkdtempSync(join(tmpdir(), 'bellwether-damage-'));
  const peers = (await findFreePorts(3)).map((port, at) => ({
    id: at + 1,
    host: '127.0.0.1',
    port,
  }));
  const retention = { snapshotAfterBytes: 6000, entriesKept: 0, segmentBytes: 65_536 };
  const common = { peers, retention, stateMachineFor: () => list(), placement: 'manual' } as const;
  const hosts = await Promise.all(
    peers.map(({ id }) => ClusterHost.start({ ...common, id, dataDir: join(original, `${id}`) })),
  );
  for (const [name, count] of Object.entries(WRITES)) {
    const replicas = await Promise.all(hosts.map((host) => host.group<string>(name)));
    for (const at of upTo(count)) {
      await replicas[0]!.propose(`${name} ${at} ${PADDING}`);
      // Each write gets a batch of its own on every node.
      await Promise.all(replicas.map((replica) => replica.readBarrier()));
    }
  }
  const hasSnapshot = ({ id }: ClusterHost): boolean =>
    readdirSync(join(original, `${id}`, 'groups'), { recursive: true }).some((name) =>
      /^2.snapshot-.*state$/.test(String(name)),
    );
  await vi.waitUntil(() => hosts.every(hasSnapshot), { timeout: 45_000 });
  await Promise.all(hosts.map((host) => host.stop()));
}, 120_000);
afterAll(() => rmSync(original, { recursive: true, force: true }));

function copyOfNodes(): (id: number) => string {
  const directory = temporaryDirectory();
  cpSync(original, directory, { recursive: true });
  return (id) => join(directory, `${id}`);
}

const filesIn = (directory: string): string[] =>
  readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((name) => /\.(seg|state)$/.test(name))
    .sort()
    .map((name) => join(directory, name));

function flip(path: string, offsetIn: (bytes: Buffer) => number): void {
  const bytes = readFileSync(path);
  const at = offsetIn(bytes);
  if (at >= 0) writeFileSync(path, bytes.with(at, bytes[at]! ^ 16));
}

function flipWrite(directory: string, command: string): void {
  for (const path of filesIn(directory)) flip(path, (bytes) => bytes.indexOf(`${command} x`));
}

async function read(...from: readonly string[]) {
  const states: Record<string, number[]> = {};
  const stateMachineFor = (name: string): StateMachine<string> => list((states[name] = []));
  const file = join(from[0]!, '..', 'backup');
  const { report } = await backupStoppedNodes(file, { from, stateMachineFor });
  const byName = Object.fromEntries(report.groups.map((group) => [group.name, group]));
  return { states, skipped: report.skipped, byName };
}

describe('damaged directories', { timeout: 120_000 }, () => {
  it('yield the log up to the damage, and report what was skipped', async () => {
    const node = copyOfNodes();
    const intact = (await read(node(1))).byName['short']!;
    flipWrite(node(1), 'short 5');
    const { states, byName, skipped } = await read(node(1));
    expect(states).toEqual({ short: upTo(5), long: upTo(WRITES.long) });
    // Seven writes, and the first entry of any leader that took over while the hosts stopped.
    const unusableEntries = intact.lastIndex - byName['short']!.lastIndex;
    expect(unusableEntries).toBeGreaterThanOrEqual(7);
    expect(byName['short']).toMatchObject({ isComplete: false, unusableEntries });
    expect(skipped).toEqual([
      expect.stringMatching(/groups.log-\d+\.seg is damaged .* from offset \d+/),
    ]);
  });

  it('lose nothing to damage that a snapshot covers', async () => {
    const node = copyOfNodes();
    flipWrite(node(1), 'long 3');
    expect((await read(node(1))).states['long']).toEqual(upTo(WRITES.long));
  });

  it("bridge one another's damage", async () => {
    const node = copyOfNodes();
    flipWrite(node(1), 'short 3');
    flipWrite(node(2), 'short 8');
    const { states, byName } = await read(node(1), node(2));
    expect(states['short']).toEqual(upTo(WRITES.short));
    expect(byName['short']!.from.toSorted()).toEqual([node(1), node(2)]);
  });

  it('are read from damaged/ too, where they do not count as a voter', async () => {
    const node = copyOfNodes();
    const aside = join(node(1), 'damaged', '20300101T000000Z');
    const names = readdirSync(node(1));
    mkdirSync(aside, { recursive: true });
    for (const name of names) renameSync(join(node(1), name), join(aside, name));
    const alone = await read(node(1));
    expect(alone.states).toEqual({ short: upTo(WRITES.short), long: upTo(WRITES.long) });
    expect((await read(node(1), node(2))).byName['long']).toMatchObject({ votersRead: [2] });
  });

  it('are not merged with another history, even without identity files', async () => {
    const node = copyOfNodes();
    await recoverCluster({ from: [node(1)], to: node(4), stateMachineFor: () => list() });
    await expect(read(node(1), node(4))).rejects.toThrow(/2 histories/);
    for (const id of [1, 4]) rmSync(join(node(id), 'identity'));
    await expect(read(node(1), node(4))).rejects.toThrow(/2 histories/);
  });

  it('are refused when nothing is usable, or a path is mistyped', async () => {
    const node = copyOfNodes();
    for (const path of filesIn(node(1))) writeFileSync(path, 'garbage');
    const recover = (path: string) =>
      recoverCluster({ from: [path], inPlace: true, stateMachineFor: () => list() });
    await expect(recover(node(1))).rejects.toMatchObject({ code: 'RECOVERY_REFUSED' });
    await expect(recover(node(9))).rejects.toMatchObject({ code: 'DATA_DIR_FAILED' });
    expect(readdirSync(node(1))).not.toContain('before-recovery');
  });

  it('yield a prefix of the writes, and all of them whenever the report says so', async () => {
    const hit = fc.record({ file: fc.nat(), at: fc.nat(2 ** 20), isRemoved: fc.nat(4) });
    const hits = fc.array(hit, { minLength: 1, maxLength: 6 });
    const property = fc.property(hits, async (all) => {
      const node = copyOfNodes();
      for (const { file, at, isRemoved } of all) {
        const files = [1, 2].flatMap((id) => filesIn(node(id)));
        const path = files[file % files.length]!;
        if (isRemoved === 0) rmSync(path);
        else flip(path, (bytes) => at % (bytes.findLastIndex((byte) => byte !== 0) + 1));
      }
      const found = await read(node(1), node(2)).catch((error: unknown) => {
        expect(error).toMatchObject({ code: 'RECOVERY_REFUSED' });
      });
      for (const [name, state] of Object.entries(found?.states ?? {})) {
        const isComplete = found?.byName[name]?.isComplete;
        expect(state).toEqual(upTo(isComplete ? WRITES[name as 'long'] : state.length));
      }
    });
    await fc.assert(property, { numRuns: 25 });
  });
});
