/* What a successor gets of mounts, of edits to stopped replicas, and of SQLite's files. */
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { titled, whyNoMounts } from '@bellwether/testbed';
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { ADOPT_MARKER } from '../src/local/exclusions.ts';
import { realPathAvoiding } from '../src/local/volumes.ts';
import { lowerLimits, type Member, TestCluster, WHY_NO_FOLDERS } from './cluster.ts';
import { describeFolder } from './describe-folder.ts';

let cluster: TestCluster;
let a: Member;
let b: Member;
let mounts: string[];

const read = (path: string): string => fs.readFileSync(path, 'utf8');
const replicated = (member = a): Promise<void> => member.follower!.untilReplicated();

async function moveToB(): Promise<void> {
  await replicated();
  await cluster.deactivate(a);
  await cluster.activate(b);
}

function bind(source: string, place: string, mode: 'ro' | 'rw'): void {
  execFileSync('mount', ['--bind', '-o', mode, source, place]);
  mounts.push(place);
}

function mountFile(member: Member, name: string, mode: 'ro' | 'rw'): void {
  const source = join(member.folder, '..', 'source');
  fs.writeFileSync(source, `of ${member.folder}`);
  fs.mkdirSync(join(member.at(name), '..'), { recursive: true });
  fs.writeFileSync(member.at(name), '');
  bind(source, member.at(name), mode);
}

beforeEach(() => {
  mounts = [];
  cluster = new TestCluster();
  [a, b] = cluster.members;
});

afterEach(async () => {
  for (const it of mounts) execFileSync('umount', ['--lazy', it]);
  await cluster.destroy();
});

const WHY_NO_MOUNTS = WHY_NO_FOLDERS ?? whyNoMounts();

describe.skipIf(WHY_NO_MOUNTS)(titled('a mount in the folder', WHY_NO_MOUNTS), () => {
  test('is refused at the start if it is a writable file', async () => {
    mountFile(a, 'settings', 'rw');
    await expect(cluster.up(a)).rejects.toThrow(/settings is a single writable file .* read-only/);
  });

  test('stops the output if such a file appears later', async () => {
    onTestFinished(lowerLimits({ faultMs: 0 }));
    await cluster.start();
    mountFile(a, 'settings', 'rw');
    fs.writeFileSync(a.at('settings'), 'text');
    await expect(replicated()).rejects.toThrow(/settings is a single writable file/);
  });

  test('stays with its machine if it is read-only', async () => {
    for (const it of [a, b]) mountFile(it, 'settings', 'ro');
    mountFile(b, 'only/here', 'ro');
    await cluster.start();
    await moveToB();
    expect(read(b.at('settings'))).toBe(`of ${b.folder}`);
    fs.writeFileSync(b.at('only/beside'), 'text');
    await replicated(b);
    const copy = await cluster.copy();
    expect(fs.readdirSync(copy, { recursive: true })).toEqual(['only', 'only/beside']);
  });

  test("keeps a replica from taking over if it hides the cluster's files", async () => {
    for (const it of [a, b]) fs.mkdirSync(it.at('uploads'));
    fs.writeFileSync(a.at('uploads/file'), 'text');
    bind(b.at('uploads'), b.at('uploads'), 'ro');
    await cluster.start();
    await expect(moveToB()).rejects.toThrow(/uploads is read-only, but the cluster has files/);
    await cluster.deactivate(b);
  });
});

describe.skipIf(WHY_NO_FOLDERS)(titled('stopped replicas', WHY_NO_FOLDERS), () => {
  /** Stops both after `one` and `two` have been replicated, and returns when a change would be later. */
  async function stopBoth(): Promise<void> {
    for (const name of ['one', 'two']) fs.writeFileSync(a.at(name), 'of the cluster');
    await cluster.start();
    await replicated();
    for (const it of [a, b]) await cluster.down(it, 'stop');
    const [clock, stoppedMs] = [join(cluster.directory, 'clock'), Date.now() + 1];
    const tick = () => (fs.writeFileSync(clock, 'x'), fs.statSync(clock).ctimeMs);
    await expect.poll(tick, { interval: 5 }).toBeGreaterThan(stoppedMs);
  }

  test.each<[string, (member: Member) => void]>([
    ['a changed file', (it) => fs.writeFileSync(it.at('one'), 'of the backup')],
    ['a deleted file', (it) => fs.rmSync(it.at('two'))],
    [
      'another directory',
      (it) => {
        fs.renameSync(it.folder, `${it.folder}.old`);
        fs.mkdirSync(it.folder);
        fs.writeFileSync(it.at('one'), 'of the backup');
      },
    ],
  ])('keep %s until the marker chooses it', async (_, restore) => {
    await stopBoth();
    for (const it of [a, b]) restore(it);
    const filesOf = (it: Member) =>
      fs.readdirSync(it.folder).map((name) => name + read(it.at(name)));
    const restored = filesOf(b);
    for (const it of [a, b]) await cluster.up(it);
    for (const it of [a, b]) await expect.poll(() => it.replica.status?.edited).toEqual(['data']);
    fs.writeFileSync(b.at(ADOPT_MARKER), '');
    await expect.poll(() => b.replica.status).toMatchObject({ edited: [], chosen: ['data'] });
    await cluster.activate(b);
    await expect.poll(() => describeFolder(a.folder)).toEqual(describeFolder(b.folder));
    expect(filesOf(a)).toEqual(restored);
  });

  test.each<[string, (member: Member) => void]>([
    ['new times alone', (it) => fs.chmodSync(it.at('one'), 0o644)],
    [
      'a folder that was restored with its state directory',
      (it) => {
        fs.writeFileSync(it.at('one'), 'of a replica that lagged');
        const [stamp, copy] = [join(it.state, 'folders.json'), join(it.state, 'copy')];
        fs.copyFileSync(stamp, copy);
        fs.utimesSync(copy, 0, new Date(Date.now() - 60_000));
        fs.renameSync(copy, stamp);
      },
    ],
    ['an emptied folder', (it) => ['one', 'two'].forEach((name) => fs.rmSync(it.at(name)))],
  ])('ask nothing for %s', async (_, change) => {
    await stopBoth();
    change(a);
    await cluster.up(a);
    await expect.poll(() => a.replica.status).toMatchObject({ edited: [], isReady: true });
    expect(read(a.at('one'))).toBe('of the cluster');
  });
});

describe.skipIf(WHY_NO_FOLDERS)(titled('SQLite files', WHY_NO_FOLDERS), () => {
  const valueIn = (path: string): unknown => {
    const database = new DatabaseSync(path);
    const { v } = database.prepare('SELECT v FROM t').get()!;
    database.close();
    return v;
  };
  const create = (path: string): void => {
    const database = new DatabaseSync(path);
    database.exec("CREATE TABLE t (v); INSERT INTO t VALUES ('old')");
    database.close();
  };

  test('are converted to WAL mode only if the program has had a transaction in them', async () => {
    const original = join(cluster.directory, 'upload.db');
    create(original);
    await cluster.start();
    create(a.at('app.db'));
    fs.copyFileSync(original, a.at('upload.db'));
    expect(valueIn(a.at('upload.db'))).toBe('old');
    await replicated();
    await a.replica.convertToWal();
    expect(a.notices).toEqual([{ type: 'converted', path: a.at('app.db') }]);
    expect(fs.readFileSync(a.at('upload.db'))).toEqual(fs.readFileSync(original));
  });

  test('are rolled back together in a folder with another path', async () => {
    for (const name of ['one.db', 'two.db']) create(a.at(name));
    await cluster.start();
    // The kernel ends the process when SQLite writes the second database, after it has written the first.
    const script = `
      const database = new (require('node:sqlite').DatabaseSync)('${a.at('one.db')}');
      database.exec("ATTACH '${a.at('two.db')}' AS two; BEGIN; UPDATE main.t SET v = 'new'");
      database.exec("UPDATE two.t SET v = zeroblob(200000)");
      const { functions } = require('node:ffi').dlopen(null, { signal: { arguments: ['i32', 'pointer'] } });
      functions.signal(os.constants.signals.SIGXFSZ, null);
      database.exec('COMMIT');`;
    const limited = ['--fsize=100000', '--core=0', process.execPath, '--no-warnings', '-e', script];
    expect(() => execFileSync('prlimit', limited)).toThrow();
    expect(read(a.at('one.db'))).toContain('new');
    await replicated();
    const restored = await cluster.copy();
    await moveToB();
    await cluster.down(a, 'stop');
    fs.renameSync(a.folder, `${a.folder}.elsewhere`);
    b.replica.detachJournals();
    for (const folder of [b.folder, restored])
      expect(['one.db', 'two.db'].map((it) => valueIn(join(folder, it)))).toEqual(['old', 'old']);
    expect(fs.readdirSync(b.folder)).toEqual(['one.db', 'two.db']);
  });
});

test.skipIf(WHY_NO_FOLDERS)(
  titled('a path is not resolved into a mount that may hang', WHY_NO_FOLDERS),
  () => {
    const at = (path: string): string => join(cluster.directory, path);
    fs.symlinkSync('a/data', at('link'));
    fs.symlinkSync('/elsewhere', at('a/data/inner'));
    expect(realPathAvoiding(at('link/inner/new'), new Set())).toBe('/elsewhere/new');
    expect(realPathAvoiding(at('link/inner/new'), new Set([a.folder]))).toBe(
      at('a/data/inner/new'),
    );
  },
);
