import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { output, ROOT } from './manifests.ts';
import { blocksOf } from './pages.ts';
import { prepared } from './prepared.ts';
import { EmptyProject } from './project.ts';

/** The runners' default of 5 s is too short for a busy machine. */
const TIMEOUT = '--testTimeout=60000';

/** Fake timers are installed before the helpers are loaded. */
const WITH_FAKE_TIMERS = `
test('faults take effect under fake timers', async () => {
  const server = await startTestServer();
  const client = await server.connect();
  await server.expireSession(client);
  await server.restart(1);
  expect([client.state, client.sessionNumber]).toEqual(['connected', 2]);
  await server.stop();
});

test('a Map from the sandbox of the test is kept, or refused', async () => {
  let state = new Map();
  const stateMachine = () => ({
    codec: valueCodec(),
    apply: (entries) => void (state = new Map([...state, ...entries])),
    query: () => state,
    snapshot: () => valueSnapshot(state),
    restore: () => valueRestore((restored) => (state = restored)),
  });
  const cluster = await startTestCluster({ stateMachine, nodes: 1 });
  const entries = new Map([[1n, { at: new Date(5), tags: new Set(['a']), raw: Buffer.of(1) }]]);
  await cluster.node(1).propose(entries);
  state = new Map();
  expect(await (await cluster.restart(1)).read()).toEqual(entries);
  expect(() => jsonSnapshot({ state })).toThrow('state.state, which is a Map');
  await cluster.stop();
});`;
const HELPERS = '{ startTestCluster, startTestServer }';
const CODECS = '{ jsonSnapshot, valueCodec, valueRestore, valueSnapshot }';

const TYPES = `
import { valueCodec, valueRestore, valueSnapshot } from 'bellwether';
import { startTestCluster, startTestServer } from 'bellwether/testing';

class Counter {
  codec = valueCodec<bigint>();
  value = 0n;
  apply(amount: bigint): bigint { return (this.value += amount); }
  snapshot() { return valueSnapshot(this.value); }
  restore() { return valueRestore<bigint>((value) => (this.value = value)); }
}

export async function check(): Promise<bigint> {
  await using server = await startTestServer({ nodes: 3 });
  await server.partition(await server.connect());
  await server.partition([await server.leader(), 2]);
  await using cluster = await startTestCluster({ stateMachine: () => new Counter() });
  // @ts-expect-error: the type of a command comes from the state machine
  await cluster.node(1).propose('one');
  return (await cluster.leader()).propose(1n);
}`;

const LEAVES_NOTHING = `
import { startTestServer } from 'bellwether/testing';
const listeners = () => process.eventNames().map((name) => [String(name), process.listenerCount(name)]);
const before = JSON.stringify(listeners());
const server = await startTestServer({ nodes: 3 });
await server.connect();
await server.killLeader();
await server.stop();
if (JSON.stringify(listeners()) !== before) console.log('listeners were added:', listeners());`;

const tools = await prepared('tools');
const project = new EmptyProject();
const { directory } = project;

beforeAll(async () => {
  await project.copyInstalled('bellwether');
  project.link('jest', tools);
  project.link('vitest', ROOT);
  project.linkPeers();
  const accounts = blocksOf('docs/guides/embedding.md', 'js').filter((code) =>
    code.startsWith('// accounts.js\n'),
  );
  const examples = ['js', 'ts'].flatMap((language) => blocksOf('docs/guides/testing.md', language));
  // Each block names its file in its first line.
  for (const code of [...accounts, ...examples]) {
    project.write(code.slice('// '.length, code.indexOf('\n')), code);
  }
});
afterAll(() => project.remove());

describe('bellwether/testing, installed', () => {
  it('runs the example of docs/guides/testing.md in Vitest, and works under its fake timers', async () => {
    project.write(
      'fake.vitest.test.js',
      `import { expect, test, vi } from 'vitest';
      vi.useFakeTimers();
      const ${HELPERS} = await import('bellwether/testing');
      const ${CODECS} = await import('bellwether');${WITH_FAKE_TIMERS}`,
    );
    const args = ['node_modules/vitest/vitest.mjs', 'run', '.vitest.', TIMEOUT];
    await output(
      process.execPath,
      [...args, '--reporter=json', '--outputFile=report.json'],
      directory,
    );
    const report = readFileSync(join(directory, 'report.json'), 'utf8');
    expect(JSON.parse(report)).toMatchObject({ success: true, numPassedTests: 3 });
  });

  it('runs the example in Jest, and works under its fake timers', async () => {
    project.write(
      'fake.jest.test.cjs',
      `jest.useFakeTimers();
      const ${HELPERS} = require('bellwether/testing');
      const ${CODECS} = require('bellwether');${WITH_FAKE_TIMERS}`,
    );
    const args = ['node_modules/jest/bin/jest.js', '.jest.test', '--json', '--detectOpenHandles'];
    const report = await output(process.execPath, [...args, TIMEOUT], directory);
    expect(JSON.parse(report)).toMatchObject({ success: true, numPassedTests: 3, openHandles: [] });
  });

  it('runs the examples in node:test', async () => {
    const files = ['job.node.test.mjs', 'accounts.node.test.mjs', 'shop.node.test.mjs'];
    const args = ['--test', '--test-reporter=tap', '--test-concurrency=2', ...files];
    expect(await output(process.execPath, args, directory)).toContain('\n# pass 3\n');
  });

  it('prints nothing, leaves no files, and lets the process end', async () => {
    const TMPDIR = join(directory, 'temporary');
    mkdirSync(TMPDIR);
    project.write('quiet.mjs', LEAVES_NOTHING);
    const command = `"${process.execPath}" quiet.mjs 2>&1`;
    expect(await output('sh', ['-c', command], directory, { TMPDIR })).toBe('');
    expect(readdirSync(TMPDIR)).toEqual([]);
  });

  it("infers the types of the user's state machine", async () => {
    project.write('types.mts', TYPES);
    const settings = { module: 'nodenext', moduleResolution: 'nodenext', checks: 'all' } as const;
    const compiled = project.compile({ ...settings, name: 'types', file: 'types.mts' }, ROOT);
    await expect(compiled).resolves.toBeUndefined();
  });
});
