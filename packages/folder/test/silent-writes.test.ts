/* Writes that cause no event, or none under the file's name, are replicated before the answer. */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { removeDirectory, titled, whyNoMounts } from '@bellwether/testbed';
import { describe, expect, onTestFinished, test } from 'vitest';
import { unlessGone } from '../src/errors.ts';
import { isSettled } from '../src/local/files.ts';
import { lowerLimits, TestCluster, WHY_NO_FOLDERS } from './cluster.ts';
import { describeFolder } from './describe-folder.ts';
import { Aio, giveName, Mapping, openUnnamed, waysToWrite } from './ways-to-write.ts';

const MIB = 2 ** 20;
const SIZE = 3 * MIB;
/** Not every machine has them. */
const OPTIONAL_WAYS = ['a reflink', 'io_uring', 'Linux AIO'];

/** Returns a directory on a file system of that type. */
function mounted(type: string): string {
  const base = fs.mkdtempSync(join(tmpdir(), 'bellwether-mount-'));
  const [lower, upper, work, top] = ['lower', 'upper', 'work', 'top'].map((it) => join(base, it));
  for (const it of [lower, upper, work, top]) fs.mkdirSync(it!);
  const options = type === 'overlay' ? `lowerdir=${lower},upperdir=${upper},workdir=${work}` : 'rw';
  execFileSync('mount', ['-t', type, '-o', options, type, top!]);
  onTestFinished(() => {
    execFileSync('umount', ['--lazy', top!]);
    removeDirectory(base);
  });
  return top!;
}

/** Starts with one file, whose time is old enough to be trusted. */
async function start(base?: string) {
  const cluster = new TestCluster({}, base);
  const [member] = cluster.members;
  const path = member.at('file');
  fs.writeFileSync(path, randomBytes(SIZE));
  await expect.poll(() => isSettled(fs.statSync(path).ctimeMs), { interval: 10 }).toBe(true);
  await cluster.up(member);
  const follower = await cluster.activate(member);
  onTestFinished(() => cluster.destroy());
  const expectCopied = async (what = ''): Promise<void> => {
    await follower.untilReplicated();
    expect(describeFolder(await cluster.copy()), what).toEqual(describeFolder(member.folder));
  };
  return { cluster, member, follower, path, expectCopied };
}

function opened(path: string, flags = 'r+'): number {
  const file = fs.openSync(path, flags);
  onTestFinished(() => fs.closeSync(file));
  return file;
}

const readBytes = (): number =>
  Number(/rchar: (\d+)/.exec(fs.readFileSync('/proc/self/io', 'utf8'))![1]);

/** Those of this process. */
function countWatches(): number {
  const texts = fs
    .readdirSync('/proc/self/fdinfo')
    .map((it) => unlessGone(() => fs.readFileSync(`/proc/self/fdinfo/${it}`, 'utf8')));
  return texts.join().split('inotify wd:').length - 1;
}

for (const type of ['its own file system', 'tmpfs', 'overlay']) {
  const whyNot = WHY_NO_FOLDERS ?? (type.includes(' ') ? undefined : whyNoMounts());
  const startThere = () => start(type.includes(' ') ? undefined : mounted(type));

  describe.skipIf(whyNot)(titled(`a file on ${type}`, whyNot), () => {
    test('is replicated after each way to write it', async () => {
      const { cluster, path, expectCopied } = await startThere();
      const file = opened(path);
      const contexts: Aio[] = [];
      const ways = waysToWrite(cluster.directory, () => contexts[contexts.push(new Aio()) - 1]!);
      for (const [name, write] of Object.entries(ways)) {
        try {
          write(file, randomBytes(5_000), MIB);
        } catch (error) {
          if (!OPTIONAL_WAYS.includes(name)) throw error;
        }
        await expectCopied(name).finally(() => contexts.pop()?.close());
      }
    });

    test('is replicated after each write to a mapping whose descriptor is closed', async () => {
      const { path, expectCopied } = await startThere();
      const file = fs.openSync(path, 'r+');
      const mapping = new Mapping(file, SIZE);
      fs.closeSync(file);
      await expectCopied();
      // Only the first write to a page gives the file a new time.
      for (let count = 0; count < 3; count++) {
        mapping.write(randomBytes(9), MIB);
        await expectCopied();
      }
      mapping.write(randomBytes(9), MIB).close();
      await expectCopied();
    });

    test('costs no comparison after it was only read', async () => {
      const { follower, path } = await startThere();
      await follower.untilReplicated();
      const before = readBytes();
      opened(path, 'r');
      for (let count = 0; count < 5; count++) await follower.untilReplicated();
      expect(readBytes() - before).toBeLessThan(MIB);
    });
  });
}

describe.skipIf(WHY_NO_FOLDERS)(titled('a file', WHY_NO_FOLDERS), () => {
  test('is replicated after a write through a name outside the folder', async () => {
    const { cluster, path, expectCopied } = await start();
    const outside = join(cluster.directory, 'outside');
    fs.linkSync(path, outside);
    fs.appendFileSync(outside, 'with a name that is gone');
    fs.unlinkSync(outside);
    await expectCopied();
    fs.linkSync(path, outside);
    await expectCopied();
    fs.appendFileSync(outside, 'with a lasting name');
    await expectCopied();
  });

  test('is replicated after a write through a descriptor from before it had a name', async () => {
    const { cluster, member, expectCopied } = await start();
    const file = openUnnamed(cluster.directory);
    giveName(file, Buffer.from(member.at('new')));
    await expectCopied();
    fs.writeSync(file, 'text');
    await expectCopied();
    fs.closeSync(file);
  });

  test.each(['a', 'a+', 'w'])(
    'opened with "%s" is replicated after a write and an append',
    async (flags) => {
      const { path, expectCopied } = await start();
      const log = opened(path, flags);
      for (const length of [SIZE, 10, 10]) {
        fs.writeSync(log, randomBytes(length));
        await expectCopied();
      }
      if (flags === 'a+') new Mapping(log, SIZE).write(randomBytes(9), MIB).close();
      else fs.writeSync(flags === 'w' ? log : opened(path), 'in the middle', MIB);
      fs.writeSync(log, 'at the same moment');
      await expectCopied();
    },
  );

  test('costs no comparison while it is open and unchanged, or after its mapping has ended', async () => {
    const { follower, path } = await start();
    const mapping = new Mapping(opened(path), SIZE).write(randomBytes(9), 0);
    await follower.untilReplicated();
    mapping.close();
    await follower.untilReplicated();
    const before = readBytes();
    fs.closeSync(fs.openSync(path, 'r+'));
    for (let count = 0; count < 5; count++) await follower.untilReplicated();
    expect(readBytes() - before).toBeLessThan(MIB);
  });

  test('gives its watch back when it is closed', async () => {
    onTestFinished(lowerLimits({ spareWatchesShare: 0 }));
    const { member, follower } = await start();
    await follower.untilReplicated();
    const before = countWatches();
    const file = fs.openSync(member.at('upload'), 'w');
    await follower.untilReplicated();
    expect(countWatches()).toBe(before + 1);
    fs.closeSync(file);
    await follower.untilReplicated();
    expect(countWatches()).toBe(before);
  });

  test('is named with the cause if its mapping makes answers slow', async () => {
    onTestFinished(lowerLimits({ slowFileBytes: MIB, slowComparisons: 3 }));
    const { member, follower, path } = await start();
    const mapping = new Mapping(opened(path), SIZE).write(randomBytes(9), 0);
    for (let count = 0; count < 4; count++) await follower.untilReplicated();
    mapping.close();
    expect(member.notices).toEqual([{ type: 'slow', path, bytes: SIZE, cause: 'mapped' }]);
  });
});
