/* A real process writes without a pause, and never waits for the gate. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { removeDirectory, titled } from '@bellwether/testbed';
import { describe, expect, test } from 'vitest';
import { TestCluster, WHY_NO_FOLDERS } from './cluster.ts';

const SAMPLES = Number(process.env['BELLWETHER_FOLDER_SAMPLES'] ?? 15);
const ROWS = 211;
const WAL = 'PRAGMA journal_mode = WAL;';

const numberIn = (file: string): number =>
  fs.existsSync(file) ? Number(fs.readFileSync(file, 'utf8')) : 0;

/** Returns the latest number, if the rows are the latest ones without a gap. */
function checkDatabase(file: string): number {
  const database = new DatabaseSync(file);
  const rows = database
    .prepare('SELECT v FROM t ORDER BY v DESC')
    .all()
    .map((it) => Number(Object.values(it)[0]));
  expect(Object.values(database.prepare('PRAGMA integrity_check').all()[0]!)).toEqual(['ok']);
  database.close();
  expect(rows).toEqual(Array.from({ length: Math.min(ROWS, rows[0]!) }, (_, at) => rows[0]! - at));
  return rows[0]!;
}

describe.skipIf(WHY_NO_FOLDERS)(titled('each copy is a state of a writer', WHY_NO_FOLDERS), () => {
  test.each([
    ['with a rollback journal', 'PRAGMA journal_mode = DELETE'],
    ['in WAL mode', WAL],
    ['with a short WAL', `${WAL} PRAGMA wal_autocheckpoint = 40`],
    ['that truncates its WAL', `${WAL} -- truncates`],
    ['whose WAL is cut after a frame', `${WAL} PRAGMA journal_size_limit = ${32 + 500 * 4_120}`],
    ['with an exclusive lock', `PRAGMA locking_mode = EXCLUSIVE; ${WAL}`],
    ['of several files', `${WAL} -- files`],
  ])('%s', async (_, settings) => {
    const cluster = new TestCluster();
    const [{ folder }] = cluster.members;
    const reported = join(dirname(folder), 'reported');
    const signal = (name: NodeJS.Signals) => () => void writer?.kill(name);
    const pids = () => (writer ? [writer.pid!] : []);
    let writer: ReturnType<typeof spawn> | undefined = undefined;
    const follower = await cluster.start({
      pause: signal('SIGSTOP'),
      resume: signal('SIGCONT'),
      pids,
    });
    const program = [join(import.meta.dirname, 'writer.mjs'), folder, settings];
    writer = spawn(process.execPath, program, { stdio: 'inherit' });
    const ended = once(writer, 'exit');
    try {
      for (let [sample, last] = [0, 0]; sample < SAMPLES; sample++) {
        await expect.poll(() => numberIn(reported), { interval: 5 }).toBeGreaterThan(last);
        const acknowledged = numberIn(reported);
        await follower.untilReplicated();
        const copy = await cluster.copy();
        last = checkDatabase(join(copy, 'app.db'));
        expect(last).toBeGreaterThanOrEqual(acknowledged);
        if (settings.endsWith('files')) {
          const [inLog, inFile] = [
            Math.floor(fs.statSync(join(copy, 'log')).size / 1_000),
            numberIn(join(copy, 'last')),
          ];
          expect([
            [0, 0],
            [0, 1],
            [1, 1],
          ]).toContainEqual([last - inLog, last - inFile]);
        }
        removeDirectory(dirname(copy));
      }
    } finally {
      writer.kill('SIGKILL');
      await ended;
      await cluster.destroy();
    }
  });
});
