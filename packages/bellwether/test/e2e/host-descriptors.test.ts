import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findFreePorts, removeDirectory, runToEnd } from '@bellwether/testbed';
import { expect, it, onTestFinished } from 'vitest';

/** Each defines `open`, whose result reports its warnings to `onWarning`. */
const STORES = {
  joinCluster: `
    import { joinCluster } from 'bellwether';
    async function open() {
      const log = { debug() {}, info() {}, warn: onWarning, error: onWarning };
      const app = await joinCluster({ dataDir, log });
      const map = await app.map('m');
      return { write: (it) => map.set('k', it), read: () => map.get('k'), close: () => app.close() };
    }`,
  Cluster: `
    import { Cluster, valueCodec, valueRestore, valueSnapshot } from 'bellwether';
    process.on('warning', ({ message }) => onWarning(message));
    async function open() {
      let value = '';
      const set = (it) => void (value = it);
      const stateMachine = {
        codec: valueCodec(), apply: set, query: () => value,
        snapshot: () => valueSnapshot(value), restore: () => valueRestore(set),
      };
      const peers = [{ id: 1, host: '127.0.0.1', port: Number(port) }];
      const node = await Cluster.start({ id: 1, peers, dataDir, stateMachine });
      return { write: (it) => node.propose(it), read: () => node.read(null), close: () => node.stop() };
    }`,
  SQLite: `
    import { openDatabase } from 'bellwether/sqlite';
    process.on('warning', ({ message }) => onWarning(message));
    async function open() {
      const db = await openDatabase({ dataDir, migrations: ['CREATE TABLE t (k PRIMARY KEY, v)'] });
      const write = (it) => db.run('REPLACE INTO t VALUES (1, ?)', it);
      return { write, read: async () => (await db.get('SELECT v FROM t')).v, close: () => db.close() };
    }`,
};

const HOST = `
  import { closeSync, openSync } from 'node:fs';
  const [dataDir, spare, port] = process.argv.slice(1);
  const leaked = [];
  function onWarning(...parts) {
    if (/no free file descriptor/.test(JSON.stringify(parts))) leaked.splice(0).forEach((it) => closeSync(it));
  }
  const store = await open();
  try {
    for (;;) leaked.push(openSync('/dev/null'));
  } catch {}
  for (const it of leaked.splice(0, Number(spare))) closeSync(it);
  for (let i = 0; leaked.length > 0; i++) await store.write(String(i).padEnd(250_000)).catch(() => {});
  await store.write('resumed').catch(() => store.write('resumed'));
  await store.close();
  const restarted = await open();
  console.log('stored:', await restarted.read());
  await restarted.close();`;

it.skipIf(process.platform === 'win32').each([
  ['joinCluster', 0],
  ['Cluster', 0],
  ['SQLite', 0],
  // Enough for a connection, but not for the thread that makes checkpoints.
  ['SQLite', 4],
] as const)(
  '%s warns and waits while its program leaves %i descriptors, and then resumes',
  async (name, spare) => {
    const directory = mkdtempSync(join(tmpdir(), 'bellwether-descriptors-'));
    onTestFinished(() => removeDirectory(directory));
    const [port] = await findFreePorts(1);
    const program = [process.execPath, '--input-type=module', '-e', STORES[name] + HOST];
    const result = await runToEnd(
      [
        'sh',
        '-c',
        // Node.js opens hundreds of the checkout's modules at once.
        'ulimit -n 1024 && exec "$@"',
        'sh',
        ...program,
        directory,
        `${spare}`,
        `${port}`,
      ],
      50_000,
    );
    expect(result.output).toContain('stored: resumed');
    expect(result.code).toBe(0);
  },
  60_000,
);
