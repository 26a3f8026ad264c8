import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import {
  SmallDisk,
  titled,
  whyNoFileModes,
  whyNoLinux,
  whyNoMounts,
  whyNoSymlinks,
} from '@bellwether/testbed';
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { ADOPT_MARKER, exclusionsOf } from '../src/local/exclusions.ts';
import type { ReplicaOptions } from '../src/replica.ts';
import { lowerLimits, type Member, TestCluster, THIS_PROCESS } from './cluster.ts';
import { describeFolder } from './describe-folder.ts';

const MIB = 2 ** 20;
const WHY_NOT = whyNoLinux('inotify and /proc') ?? whyNoSymlinks() ?? whyNoFileModes();

const WHY_NO_CACHE = spawnSync('fincore', ['--version']).error && 'needs fincore';

let cluster: TestCluster;
let [a, b] = [] as unknown as readonly [Member, Member];
let restore = (): void => undefined;

function create(options?: Partial<ReplicaOptions>): void {
  cluster = new TestCluster(options);
  [a, b] = cluster.members;
}

const replicated = (member = a): Promise<void> => member.follower!.untilReplicated();

/** The bytes that a change adds to the log. */
async function costOf(change: () => unknown): Promise<number> {
  await replicated();
  const before = cluster.loggedBytes;
  change();
  await replicated();
  return cluster.loggedBytes - before;
}

/** The bytes that the active replica reads meanwhile. It stops the other. */
async function readsOf(work: () => Promise<unknown>): Promise<number> {
  const read = () => Number(/rchar: (\d+)/.exec(fs.readFileSync('/proc/self/io', 'utf8'))![1]);
  await cluster.down(b, 'stop');
  const before = read();
  await work();
  return read() - before;
}

async function expectCopied(from = a): Promise<void> {
  await replicated(from);
  expect(describeFolder(await cluster.copy())).toEqual(describeFolder(from.folder));
}

async function moveTo(successor: Member): Promise<void> {
  await cluster.deactivate(successor === a ? b : a);
  await cluster.activate(successor);
}

const untilMirrored = (member: Member, source: Member) =>
  expect.poll(() => describeFolder(member.folder)).toEqual(describeFolder(source.folder));

function createSparse(path: string, size: number): void {
  fs.writeFileSync(path, '');
  fs.truncateSync(path, size);
}

function writeAt(path: string, text: string, offset: number): void {
  const descriptor = fs.openSync(path, 'r+');
  fs.writeSync(descriptor, text, offset);
  fs.closeSync(descriptor);
}

const cachedBytesOf = (path: string): number =>
  Number(execFileSync('fincore', ['--bytes', '--noheadings', '--output', 'RES', path]));

function createDatabase(mode: string) {
  const database = new DatabaseSync(a.at('app.db'));
  database.exec(`PRAGMA synchronous = OFF; PRAGMA journal_mode = ${mode};
    CREATE TABLE t (id INTEGER PRIMARY KEY, v); CREATE TABLE ballast (v);
    INSERT INTO ballast VALUES (randomblob(${8 * MIB})); PRAGMA wal_checkpoint(TRUNCATE)`);
  return { database, insert: () => database.exec("INSERT INTO t (v) VALUES ('row')") };
}

describe.skipIf(WHY_NOT)(titled('a replicated folder', WHY_NOT), () => {
  afterEach(async () => {
    restore();
    await cluster.destroy();
  });

  test('sends only what has changed', async () => {
    create();
    fs.mkdirSync(a.at('old'));
    fs.writeFileSync(a.at('old/large'), randomBytes(MIB + 10));
    await cluster.start();
    const file = a.at('old/large');
    expect(await costOf(() => undefined)).toBe(0);
    expect(await costOf(() => fs.appendFileSync(file, 'line'))).toBeLessThan(200);
    expect(await costOf(() => fs.writeFileSync(file, 'x', { flag: 'r+' }))).toBeLessThan(4_300);
    expect(await costOf(() => fs.truncateSync(file, 50 * MIB))).toBeLessThan(200);
    expect(await costOf(() => fs.renameSync(a.at('old'), a.at('new')))).toBeLessThan(500);
    await expectCopied();
  });

  test('finds the bytes between the holes of a sparse file, on both sides', async () => {
    create();
    await cluster.start();
    const offsets = [0, MIB / 4, 3 * MIB - 2, 9 * MIB + 4_096, 16 * MIB - 3];
    createSparse(a.at('sparse'), 16 * MIB + 100);
    for (const offset of offsets) {
      await costOf(() => writeAt(a.at('sparse'), 'unflushed', offset));
      await expectCopied();
    }
    await untilMirrored(b, a);
    await cluster.down(b, 'stop');
    writeAt(b.at('sparse'), 'in a hole', 6 * MIB);
    await cluster.up(b);
    await moveTo(b);
    expect(fs.readFileSync(b.at('sparse')).equals(fs.readFileSync(a.at('sparse')))).toBe(true);
  });

  test.skipIf(WHY_NO_CACHE)(titled('keeps holes out of the page cache', WHY_NO_CACHE), async () => {
    create();
    await cluster.start();
    await costOf(() => createSparse(a.at('sparse'), 512 * MIB));
    await moveTo(b);
    await cluster.down(a, 'stop');
    await cluster.up(a);
    await moveTo(a);
    expect(cachedBytesOf(a.at('sparse'))).toBeLessThan(64 * MIB);
  });

  test('names a large file while output waits for it', async () => {
    restore = lowerLimits({ longReadMs: 1 });
    create();
    await cluster.start();
    let release = (): void => undefined;
    const held = new Promise<void>((resolve) => (release = resolve));
    cluster.beforeCommit = () => held;
    fs.writeFileSync(a.at('large'), randomBytes(8 * MIB));
    const output = replicated();
    const notice = { type: 'longRead', path: a.at('large'), bytes: 8 * MIB };
    await expect
      .poll(() => a.notices)
      .toEqual([notice])
      .finally(release);
    await output;
  });

  test('takes the longest names', async () => {
    create();
    await cluster.start();
    for (const name of ['x'.repeat(255), `${'y'.repeat(251)}-wal`])
      fs.writeFileSync(a.at(name), 'text');
    await expectCopied();
    await untilMirrored(b, a);
  });

  test('reads only the ends of a log that stays open, and all of it when it gets another writer', async () => {
    create();
    await cluster.start();
    const log = fs.openSync(a.at('log'), 'a');
    await costOf(() => fs.writeSync(log, randomBytes(4 * MIB)));
    expect(await readsOf(() => costOf(() => fs.writeSync(log, 'line')))).toBeLessThan(MIB / 2);
    const other = fs.openSync(a.at('log'), 'r+');
    fs.writeSync(other, 'in the middle', MIB);
    fs.writeSync(log, 'at the same moment');
    await expectCopied();
    for (const it of [log, other]) fs.closeSync(it);
  });

  test.each(['a', 'w'])(
    'notices a write into a log opened with "%s", and then every one',
    async (flag) => {
      create();
      await cluster.start();
      const log = fs.openSync(a.at('log'), flag);
      const overwrite = (text: string): void => {
        const file = flag === 'w' ? log : fs.openSync(a.at('log'), 'r+');
        fs.writeSync(file, text, MIB);
        if (file !== log) fs.closeSync(file);
      };
      for (const bytes of [4 * MIB, 10]) await costOf(() => fs.writeSync(log, randomBytes(bytes)));
      overwrite('alone');
      await expectCopied();
      await costOf(() => fs.writeSync(log, 'line'));
      overwrite('with an append');
      fs.writeSync(log, 'line');
      await expectCopied();
      fs.closeSync(log);
    },
  );

  test('follows a WAL through checkpoints, truncations and a close without reading the database', async () => {
    create();
    const { database, insert } = createDatabase('WAL');
    database.exec('PRAGMA wal_autocheckpoint = 10');
    await cluster.start();
    const reads = await readsOf(async () => {
      for (let round = 0; round < 60; round++) {
        expect(await costOf(() => [insert(), insert()])).toBeLessThan(3 * 4_096);
        if (round % 25 === 0) await costOf(() => database.exec('PRAGMA wal_checkpoint(TRUNCATE)'));
      }
      await costOf(() => database.close());
    });
    expect(reads).toBeLessThan(8 * MIB);
    await expectCopied();
  });

  test('notices a WAL that was deleted without a checkpoint', async () => {
    create();
    const { database, insert } = createDatabase('WAL');
    await cluster.start();
    await costOf(insert);
    for (const suffix of ['-wal', '-shm']) fs.rmSync(a.at(`app.db${suffix}`));
    await expectCopied();
    database.close();
  });

  test('advises a WAL for a large database, and converts it', async () => {
    create();
    restore = lowerLimits({ slowComparisons: 3, longReadMs: 600_000 });
    const { database, insert } = createDatabase('DELETE');
    await cluster.start();
    for (let round = 0; round < 3; round++) expect(await costOf(insert)).toBeLessThan(3 * 4_096);
    database.close();
    await a.replica.convertToWal();
    expect(a.notices).toMatchObject([{ type: 'slow', cause: 'journal' }, { type: 'converted' }]);
    const converted = new DatabaseSync(a.at('app.db'));
    expect(converted.prepare('PRAGMA journal_mode').all()).toEqual([{ journal_mode: 'wal' }]);
    converted.exec("INSERT INTO t (v) VALUES ('more')");
    await expectCopied();
    converted.close();
  });

  test("loses nothing when the kernel's queue overflows", async () => {
    create();
    for (const name of ['one', 'two', 'last']) fs.writeFileSync(a.at(name), '');
    await cluster.start();
    const queue = Number(fs.readFileSync('/proc/sys/fs/inotify/max_queued_events', 'utf8'));
    const files = ['one', 'two'].map((name) => fs.openSync(a.at(name), 'r+'));
    for (let count = 0; count <= queue; count++) fs.writeSync(files[count % 2]!, 'x', 0);
    for (const it of files) fs.closeSync(it);
    fs.writeFileSync(a.at('last'), 'without an event');
    await expectCopied();
  });

  test.each([
    ['its contents', () => a.replica.verify()],
    ['its time', () => a.follower!.scan(0)],
  ])('finds a change without an event by %s, and says so', async (_, look) => {
    restore = lowerLimits({ spareWatchesShare: 0 });
    create();
    fs.writeFileSync(a.at('file'), 'before');
    await cluster.start();
    await replicated();
    fs.linkSync(a.at('file'), join(cluster.directory, 'outside'));
    const edit = () => (fs.writeFileSync(join(cluster.directory, 'outside'), 'after!'), timeOf());
    const timeOf = (): number => fs.statSync(a.at('file')).ctimeMs;
    const beforeMs = timeOf();
    await expect.poll(edit).toBeGreaterThan(beforeMs);
    await look();
    await expectCopied();
    expect(a.notices).toEqual([{ type: 'missed', path: a.at('file') }]);
  });

  test('drops what a former active replica had not sent, and keeps its other files', async () => {
    create();
    for (const name of ['same', 'changed']) fs.writeFileSync(a.at(name), 'acknowledged');
    await cluster.start();
    await untilMirrored(b, a);
    const inodes = () => [a, b].map((it) => fs.statSync(it.at('same')).ino);
    const before = inodes();
    for (const name of ['changed', 'new']) fs.writeFileSync(a.at(name), 'not acknowledged');
    await moveTo(b);
    await untilMirrored(a, b);
    expect(fs.readdirSync(a.folder)).toEqual(['changed', 'same']);
    expect(fs.readFileSync(a.at('changed'), 'utf8')).toBe('acknowledged');
    expect([inodes(), a.setAside()]).toEqual([before, {}]);
  });

  describe('with changes that cannot be sent', () => {
    async function stopWith(save: () => void) {
      await replicated();
      a.follower!.hold();
      const sinceMs = Date.now();
      save();
      return a.replica.keepUnsent(sinceMs);
    }

    test('keeps copies of those that differ, and a WAL with its database', async () => {
      create({ exclude: ['*.log'] });
      for (const name of ['same', 'saved', 'old']) fs.writeFileSync(a.at(name), 'first');
      const { database, insert } = createDatabase('WAL');
      onTestFinished(() => database.close());
      await cluster.start();
      const { kept, directory, dropped } = await stopWith(() => {
        fs.writeFileSync(a.at('same'), 'first');
        for (const name of ['saved', 'app.log']) fs.writeFileSync(a.at(name), 'last');
        insert();
      });
      const names = ['app.db', 'app.db-wal', 'saved'];
      expect([kept.toSorted(), dropped]).toEqual([names.map((it) => a.at(it)), []]);
      await moveTo(b);
      await expect.poll(() => fs.readFileSync(a.at('saved'), 'utf8')).toBe('first');
      expect(fs.readFileSync(join(directory!, 'data/saved'), 'utf8')).toBe('last');
      using copy = new DatabaseSync(join(directory!, 'data/app.db'));
      expect(copy.prepare('SELECT v FROM t').all()).toEqual([{ v: 'row' }]);
    });

    test('limits all such copies together, and names the files that do not fit', async () => {
      create();
      restore = lowerLimits({ unsentCopiesBytesMax: MIB });
      await cluster.start();
      const sinceMs = Date.now();
      const [small, large] = [a.at('small'), a.at('large')];
      const first = await stopWith(() => {
        fs.writeFileSync(large, randomBytes(700_000));
        fs.writeFileSync(small, 'text');
      });
      expect(first).toMatchObject({ kept: [small, large], dropped: [] });
      const again = () => a.replica.keepUnsent(sinceMs);
      expect(await again()).toMatchObject({ kept: [small], dropped: [large] });
      fs.rmSync(first.directory!, { recursive: true });
      expect(await again()).toMatchObject({ kept: [small, large], dropped: [] });
    });
  });

  test("sets aside a standby's own files, and what is changed there later", async () => {
    create();
    for (const it of [a, b]) fs.writeFileSync(it.at('same'), 'same');
    fs.writeFileSync(a.at('file'), 'of the cluster');
    fs.writeFileSync(b.at('file'), 'of the standby');
    fs.mkdirSync(b.at('folder'));
    fs.writeFileSync(b.at('folder/only'), 'only here');
    await cluster.start();
    await untilMirrored(b, a);
    expect(b.setAside()).toEqual({ file: 'of the standby', 'folder/only': 'only here' });
    fs.writeFileSync(b.at('same'), 'edited');
    await moveTo(b);
    expect(fs.readFileSync(b.at('same'), 'utf8')).toBe('same');
    expect(b.setAside()).toMatchObject({ same: 'edited' });
  });

  test('sets aside what was changed while a replica was stopped, unless that is marked', async () => {
    create();
    fs.writeFileSync(a.at('file'), 'first');
    await cluster.start();
    const editStopped = async (text: string, isMarked: boolean): Promise<void> => {
      await untilMirrored(b, a);
      await cluster.down(b, 'stop');
      const stoppedMs = Date.now() + 1;
      const edit = () => (fs.writeFileSync(b.at('file'), text), fs.statSync(b.at('file')).ctimeMs);
      await expect.poll(edit).toBeGreaterThan(stoppedMs);
      if (isMarked) fs.writeFileSync(b.at(ADOPT_MARKER), '');
      await cluster.up(b);
    };
    await editStopped('second', false);
    await expect.poll(() => b.setAside()).toEqual({ file: 'second' });
    await editStopped('third', true);
    expect(b.replica.status!.chosen).toEqual(['data']);
    await moveTo(b);
    await untilMirrored(a, b);
    expect(fs.readdirSync(b.folder)).toEqual(['file']);
    expect(fs.readFileSync(a.at('file'), 'utf8')).toBe('third');
  });

  test.skipIf(whyNoMounts())(titled('follows a new mount', whyNoMounts()), async () => {
    create();
    restore = lowerLimits({ pollMs: 5 });
    fs.mkdirSync(a.at('a mount'));
    await cluster.start();
    const disk = new SmallDisk(a.at('a mount'), MIB);
    try {
      fs.writeFileSync(a.at('a mount/file'), 'text');
      await untilMirrored(b, a);
    } finally {
      disk.remove();
    }
  });

  test.skipIf(whyNoMounts()).each(['', 'uploads'])(
    titled('does not replicate the loss of a volume at "%s"', whyNoMounts()),
    async (place) => {
      create();
      restore = lowerLimits({ pollMs: 5, faultMs: 0, retryMs: 5 });
      fs.mkdirSync(a.at(place), { recursive: true });
      let disk = new SmallDisk(a.at(place), MIB);
      try {
        fs.writeFileSync(a.at(join(place, 'file')), 'kept');
        await cluster.start();
        await expectCopied();
        disk.remove();
        await expect(replicated()).rejects.toThrow(/volume at .* is no longer mounted/);
        await moveTo(b);
        expect(fs.readFileSync(b.at(join(place, 'file')), 'utf8')).toBe('kept');
        expect(a.replica.status!.problem).toMatch(/no longer mounted/);
        expect(fs.readdirSync(a.at(place))).toEqual([]);
        disk = new SmallDisk(a.at(place), MIB);
        await expect.poll(() => fs.readdirSync(a.at(place))).toEqual(['file']);
        await expect.poll(() => a.replica.status!.problem).toBeUndefined();
      } finally {
        disk.remove();
      }
    },
  );

  test.each([
    ['small', {}],
    ['large', { renewedBytesMax: 0 }],
  ])('keeps a forgotten connection from rolling a %s database back', async (_, limits) => {
    create();
    restore = lowerLimits(limits);
    createDatabase('WAL').database.close();
    await cluster.start();
    const shell = spawn(process.execPath, [
      join(import.meta.dirname, 'reader.mjs'),
      a.at('app.db'),
    ]);
    onTestFinished(() => void shell.kill());
    await once(shell.stdout, 'data');
    const insertOn = async (member: Member): Promise<unknown> => {
      const database = new DatabaseSync(member.at('app.db'));
      database.exec("INSERT INTO t (v) VALUES ('row')");
      const [count] = database.prepare('SELECT count(*) AS count FROM t').all();
      database.close();
      await replicated(member);
      return count;
    };
    await insertOn(a);
    await moveTo(b);
    await insertOn(b);
    await moveTo(a);
    await insertOn(a);
    shell.stdin.end();
    await once(shell, 'exit');
    expect(await insertOn(a)).toEqual({ count: 4 });
    expect(a.notices).toEqual([{ type: 'cutOff', path: a.at('app.db') }]);
  });

  test('takes a change for its own only until its last sign of life', async () => {
    create();
    await cluster.start();
    await cluster.down(b, 'stop');
    await cluster.down(a, 'stop');
    const file = join(a.state, 'folders.json');
    const stamp = JSON.parse(fs.readFileSync(file, 'utf8')) as object;
    fs.writeFileSync(file, JSON.stringify({ ...stamp, untilMs: Date.now() + 20_000 }));
    fs.utimesSync(file, new Date(), new Date(Date.now() - 2_000));
    fs.writeFileSync(a.at('file'), 'by hand');
    await cluster.up(a);
    a.replica.discardEdits();
    await expect.poll(() => a.setAside()).toEqual({ file: 'by hand' });
  });

  test.each(['running', 'stopped'])(
    'sets an edit aside after the clock of a %s replica was set back',
    async (state) => {
      create();
      fs.writeFileSync(a.at('file'), 'of the cluster');
      await cluster.start();
      await replicated();
      // The times of files come from the real clock, which is then the one that is behind.
      vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 3_600_000, shouldAdvanceTime: true });
      restore = () => void vi.useRealTimers();
      await moveTo(b);
      if (state === 'stopped') await cluster.down(a, 'stop');
      if (state === 'stopped') fs.utimesSync(join(a.state, 'folders.json'), new Date(), new Date());
      restore();
      fs.writeFileSync(a.at('file'), 'by hand');
      if (state === 'stopped') await cluster.up(a);
      await expect.poll(() => a.setAside()).toEqual({ file: 'by hand' });
    },
  );

  test('keeps the version of the data when it adopts a further folder', async () => {
    const options = {};
    create(options);
    await cluster.start();
    await replicated();
    for (const it of [b, a]) await cluster.down(it, 'stop');
    const further = { name: 'more', path: join(cluster.directory, 'more') };
    Object.assign(options, { folders: [{ name: 'data', path: a.folder }, further] });
    await cluster.up(a);
    await a.replica.activate({
      token: 9,
      replica: 'a',
      version: 2,
      program: THIS_PROCESS,
      approve() {},
    });
    expect(a.replica.status).toMatchObject({ unadopted: [], version: 0 });
  });

  test('sets aside the files of a directory that was moved in', async () => {
    create();
    const backup = join(cluster.directory, 'backup');
    for (const it of [backup, a.at('up')]) fs.mkdirSync(it);
    fs.writeFileSync(join(backup, 'file'), 'precious');
    await cluster.start();
    await untilMirrored(b, a);
    await cluster.down(b, 'stop');
    const stoppedMs = Date.now() + 1;
    fs.renameSync(backup, b.at('up'));
    await expect
      .poll(() => (fs.chmodSync(b.at('up'), 0o755), fs.statSync(b.at('up')).ctimeMs))
      .toBeGreaterThan(stoppedMs);
    await cluster.up(b);
    await expect.poll(() => b.setAside()).toEqual({ 'up/file': 'precious' });
  });

  test('sets aside the files of an adoption that has failed', async () => {
    create();
    await cluster.start();
    await cluster.down(b, 'stop');
    await cluster.deactivate(a);
    for (const name of ['file', ADOPT_MARKER]) fs.writeFileSync(b.at(name), 'restored');
    await cluster.up(b);
    let ended: Promise<void> | undefined;
    cluster.beforeCommit = () => {
      if (fs.existsSync(b.at(ADOPT_MARKER))) return Promise.resolve();
      ended ??= cluster.deactivate(b);
      return Promise.reject(new Error('no majority'));
    };
    await expect(cluster.activate(b)).rejects.toThrow(/no longer the active one/);
    await ended;
    await expect.poll(() => b.setAside()).toEqual({ file: 'restored' });
  });

  test('lets the program continue if another process keeps a file changing', async () => {
    create();
    restore = lowerLimits({ faultMs: 0, retryMs: 5, pausedWaitMsMax: 0, sliceMs: 0 });
    let isPaused = false;
    await cluster.start({
      pause: () => (isPaused = true),
      resume: () => (isPaused = false),
      pids: () => [],
    });
    const log = fs.openSync(a.at('log'), 'a');
    let write = (): unknown => fs.writeSync(log, Buffer.alloc(100_000, 1));
    let turn: NodeJS.Immediate;
    const keepWriting = (): void => {
      write();
      turn = setImmediate(keepWriting);
    };
    keepWriting();
    try {
      await replicated();
      write = () => fs.writeFileSync(a.at('busy'), randomBytes(9));
      await expect(replicated()).rejects.toThrow(/another process keeps changing .*busy/);
      expect(isPaused).toBe(false);
    } finally {
      clearImmediate(turn!);
      fs.closeSync(log);
    }
  });

  test('deletes a marker in a folder that is in use', async () => {
    create();
    restore = lowerLimits({ pollMs: 5 });
    await cluster.start();
    fs.writeFileSync(a.at(ADOPT_MARKER), '');
    await expect
      .poll(() => a.notices)
      .toEqual([{ type: 'markerIgnored', path: a.at(ADOPT_MARKER) }]);
    expect(fs.readdirSync(a.folder)).toEqual([]);
  });

  test('neither reads nor writes through a link', async () => {
    create();
    const outside = join(cluster.directory, 'outside');
    fs.mkdirSync(outside);
    fs.writeFileSync(join(outside, 'file'), 'private');
    const before = describeFolder(outside);
    for (const name of ['one', 'two']) fs.mkdirSync(a.at(name));
    for (const name of ['one/file', 'two/file', 'hard']) fs.writeFileSync(a.at(name), 'public');
    await cluster.start();
    await untilMirrored(b, a);
    for (const place of [a.at('one'), b.at('two')]) {
      fs.rmSync(place, { recursive: true });
      fs.symlinkSync(outside, place);
    }
    fs.rmSync(b.at('hard'));
    fs.linkSync(join(outside, 'file'), b.at('hard'));
    for (const name of ['two/file', 'hard']) fs.writeFileSync(a.at(name), 'changed');
    await replicated();
    await untilMirrored(b, a);
    expect(await a.replica.linksOut()).toEqual([a.at('one')]);
    expect(describeFolder(outside)).toEqual(before);
    expect(Buffer.concat(cluster.log).includes('private')).toBe(false);
  });

  test('leaves excluded files alone, with the journals of an excluded database', async () => {
    create({ exclude: ['*.log', 'cache.db'] });
    await cluster.start();
    fs.writeFileSync(b.at('own.log'), 'of the standby');
    const names = ['app.log', 'cache.db', 'cache.db-journal'];
    expect(await costOf(() => names.forEach((it) => fs.writeFileSync(a.at(it), 'x')))).toBe(0);
    await moveTo(b);
    expect([fs.readdirSync(a.folder), fs.readdirSync(b.folder)]).toEqual([names, ['own.log']]);
  });

  test('refuses output beyond a limit, and continues when that is corrected', async () => {
    create();
    restore = lowerLimits({ bytesMax: MIB, faultMs: 0, retryMs: 5 });
    await cluster.start();
    fs.writeFileSync(a.at('small'), 'kept');
    fs.writeFileSync(a.at('large'), Buffer.alloc(2 * MIB));
    await expect(replicated()).rejects.toThrow(/GiB together: remove some files/);
    expect(a.replica.status!.problem).toMatch(/--exclude/);
    fs.truncateSync(a.at('large'), MIB - 100);
    await expectCopied();
    fs.writeFileSync(a.at('more'), Buffer.alloc(200));
    await expect(replicated()).rejects.toThrow(/GiB together/);
    fs.rmSync(a.at('large'));
    await expectCopied();
    expect(a.replica.status!.problem).toBeUndefined();
  });

  test('does not replicate the loss of the folder itself', async () => {
    create();
    restore = lowerLimits({ faultMs: 0, retryMs: 5 });
    fs.writeFileSync(a.at('file'), 'kept');
    await cluster.start();
    fs.renameSync(a.folder, `${a.folder}.moved`);
    await expect(replicated()).rejects.toThrow(/is gone: put it back/);
    expect(fs.readdirSync(await cluster.copy())).toEqual(['file']);
    fs.mkdirSync(a.folder);
    await expectCopied();
    expect(a.notices).toEqual([{ type: 'replaced', path: a.folder }]);
  });
});

test.each([
  ['*.log', ['a.log', 'x/y/a.log', 'a.log/b'], ['a.logs', 'alog']],
  ['cache/', ['cache', 'x/cache/y'], ['caches']],
  ['/tmp', ['tmp', 'tmp/a'], ['x/tmp']],
  ['x/*/y?', ['x/a/y1'], ['x/a/b/y1', 'z/x/a/y1']],
  ['x/**/y', ['x/y', 'x/a/b/y'], ['xy']],
  ['a+(b) $', ['a+(b) $'], ['aab']],
])('the pattern %s', (pattern, excluded, others) => {
  const matches = (path: string): boolean => exclusionsOf([pattern]).test(`data/${path}`);
  expect([...excluded, ...others].filter(matches)).toEqual(excluded);
});
