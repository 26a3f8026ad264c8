import { describe, expect, it } from 'vitest';
import { FileGuard, MemoryFileSystem, openLogForRepair, readIdentity } from '../src/index.ts';
import { writeIdentity, type LogStoreOptions } from '../src/index.ts';
import { CrashError } from '../src/testing/index.ts';
import { DIRECTORY, entriesOf, flushed, hard, machine, openOn, readAll } from './harness.ts';
import { SMALL, snapshotAt } from './harness.ts';

const IDENTITY = { id: 'abc', origin: 'bootstrap' } as const;
const ENTRIES = entriesOf(1, 100, 1);

/** Entries 1 to 100 in several segments, a vote, and a snapshot unless `snapshotIndex` is 0. */
function running(more: Partial<LogStoreOptions> = {}, snapshotIndex = 10, seed = 1) {
  const { disk, queue } = machine(seed);
  const guard = new FileGuard(disk, ['mark']);
  const log = openOn(disk, { fileSystem: guard.fileSystem, whenFull: 'wait', ...more });
  writeIdentity(guard.fileSystem, DIRECTORY, IDENTITY);
  log.setHardState(hard(1, 3, 10));
  for (let at = 0; at < 100; at += 10) {
    log.append(ENTRIES.slice(at, at + 10));
    flushed(log, queue);
  }
  if (snapshotIndex > 0) snapshotAt(log, queue, snapshotIndex, 1);
  let nowMs = 0;
  const passSecond = (): void => {
    guard.tick((nowMs += 1000));
    log.upkeep.retry();
    queue.runAll();
  };
  const expectWhole = (lastIndex = 100): void => {
    disk.crash('allLost');
    const reopened = openOn(disk, more);
    expect(readAll(reopened)).toEqual(entriesOf(1, lastIndex, 1));
    expect([reopened.hardState().vote, reopened.snapshot().index]).toEqual([3, snapshotIndex]);
    expect(readIdentity(disk, DIRECTORY)).toEqual(IDENTITY);
  };
  return { disk, queue, guard, log, passSecond, expectWhole };
}

describe('files that are deleted while in use', () => {
  it.each([undefined, 'logs'])('are written back, with the log directory %s', (logDirectory) => {
    const { disk } = running({ logDirectory });
    const paths = [DIRECTORY, 'logs'].flatMap((it) => disk.list(it).map((name) => `${it}/${name}`));
    for (const path of [DIRECTORY, 'logs', ...paths]) {
      const node = running({ logDirectory });
      node.disk.deleteTree(path);
      node.passSecond();
      node.log.append(entriesOf(101, 101, 1));
      flushed(node.log, node.queue);
      node.expectWhole(101);
    }
  });

  it('include a companion that was created after the start', () => {
    const { disk, passSecond } = running();
    disk.open(`${DIRECTORY}/mark`, 'create').close();
    passSecond();
    disk.deleteTree(DIRECTORY);
    passSecond();
    expect(disk.list(DIRECTORY)).toContain('mark');
  });

  it('lose no write, at whichever step of a busy log that happens', () => {
    for (let step = 0; step < 16; step += 1) {
      const { disk, queue, log, passSecond, expectWhole } = running();
      const write = (error?: Error): void => {
        expect(error).toBeUndefined();
        if (log.lastIndex() === 200) return;
        log.append(entriesOf(log.lastIndex() + 1, log.lastIndex() + 10, 1));
        log.flush(write);
      };
      write();
      for (let done = 0; done < step; done += 1) queue.runOne();
      disk.deleteTree(DIRECTORY);
      if (step % 2 === 0) queue.runAll();
      for (let second = 0; second < 4; second += 1) passSecond();
      expectWhole(200);
    }
  });

  it.each([0, 10])('never leave a shorter log after a crash (snapshot at %d)', (snapshotIndex) => {
    const outcomes = new Set<string>();
    for (let step = 1, isCut = true; isCut; step += 1) {
      const { disk, passSecond } = running({}, snapshotIndex, step);
      disk.deleteTree(DIRECTORY);
      disk.stopAt(disk.operations + step);
      try {
        passSecond();
      } catch (error) {
        if (!(error instanceof CrashError)) throw error;
      }
      isCut = disk.isStopped;
      disk.crash();
      const place = { directory: DIRECTORY, clusterId: 'flock', nodeId: 1, limits: SMALL };
      const { log, damage } = openLogForRepair({ ...place, fileSystem: disk }, { mayRepair: true });
      outcomes.add(damage ? 'damaged' : `${log.lastIndex()} entries, vote ${log.hardState().vote}`);
    }
    expect(outcomes).toEqual(new Set(['0 entries, vote 0', 'damaged', '100 entries, vote 3']));
  });

  it('are written back although any one operation fails', () => {
    for (let step = 1, hasFailed = true; hasFailed; step += 1) {
      const { disk, passSecond, expectWhole } = running();
      disk.deleteTree(DIRECTORY);
      disk.failAt(disk.operations + step, 'EIO');
      const before = disk.operations;
      passSecond();
      hasFailed = disk.operations >= before + step;
      passSecond();
      expectWhole();
    }
  });

  it('stay readable on a full disk, and nothing is acknowledged until they are back', () => {
    const { disk, guard, log, passSecond, expectWhole } = running();
    disk.deleteTree(DIRECTORY);
    disk.isFull = true;
    passSecond();
    log.append(entriesOf(101, 101, 1));
    log.flush(() => {});
    passSecond();
    expect(guard.loss?.obstacle).toMatchObject({ code: 'ENOSPC' });
    expect([log.persistedIndex, log.openSnapshot()?.metadata.index]).toEqual([100, 10]);
    disk.isFull = false;
    passSecond();
    expectWhole(101);
  });

  it('do not replace the files of another node', () => {
    const { disk, guard, log, passSecond, expectWhole } = running({}, 90);
    const [, first] = disk.list(DIRECTORY);
    disk.deleteTree(DIRECTORY);
    disk.makeDirectory(DIRECTORY);
    disk.open(`${DIRECTORY}/${first}`, 'create').write(Uint8Array.of(7), 0);
    passSecond();
    expect(guard.loss?.obstacle?.message).toContain(`did not write ${DIRECTORY}/${first}`);
    expect(() => log.beginSnapshot(log.snapshot())).toThrow('cannot be written yet');
    expect(disk.list(DIRECTORY)).toEqual([first]);
    expect(disk.contentOf(`${DIRECTORY}/${first}`)).toEqual(Uint8Array.of(7));
    disk.deleteTree(DIRECTORY);
    passSecond();
    expectWhole();
  });

  it('are reported as damaged if they cannot be read', () => {
    const { disk, guard, passSecond } = running();
    const path = `${DIRECTORY}/${disk.list(DIRECTORY).at(-1)}`;
    const reported: string[] = [];
    guard.listen({
      onLoss: () => {},
      onWrittenBack: (errors) => reported.push(...errors.map(({ file }) => file)),
    });
    disk.makeUnreadable(path, 0);
    disk.deleteTree(path);
    passSecond();
    expect([guard.loss, reported]).toEqual([undefined, [path]]);
  });

  it('are written back before a stop, also in memory', () => {
    const { disk, queue } = machine();
    const memory = new MemoryFileSystem(queue.schedule);
    const guard = new FileGuard(memory);
    const log = openOn(disk, { fileSystem: guard.fileSystem });
    log.append(ENTRIES);
    flushed(log, queue);
    for (const name of memory.list(DIRECTORY)) memory.remove(`${DIRECTORY}/${name}`);
    guard.finish(() => log.close());
    queue.runAll();
    expect(readAll(openOn(disk, { fileSystem: memory }))).toEqual(ENTRIES);
  });
});
