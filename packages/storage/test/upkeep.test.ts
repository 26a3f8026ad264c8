import { describe, expect, it } from 'vitest';
import { Scrubber, SharedLog, type Log, type LogStore, type StorageError } from '../src/index.ts';
import { DIRECTORY, entriesOf, hard, machine, openOn, SMALL, type Machine } from './harness.ts';

const MEMBERS = { voters: [1], votersOutgoing: [], learners: [] };

function snapshot({ queue }: Machine, log: Log, index: number): void {
  const writer = log.beginSnapshot({ index, term: 1, membership: MEMBERS });
  writer.write(new Uint8Array(300).fill(7));
  writer.write(new Uint8Array(70_000).fill(9));
  writer.commit(() => {});
  queue.runAll();
}

/** Entries 1 to 100 in several segments, and a snapshot at 10. */
function filled(): Machine & { log: LogStore } {
  const at = machine();
  const log = openOn(at.disk, { whenFull: 'wait' });
  for (let from = 1; from < 100; from += 10) {
    log.append(entriesOf(from, from + 9, 1));
    log.setHardState(hard(1, 1, from));
    log.flush(() => {});
    at.queue.runAll();
  }
  snapshot(at, log, 10);
  return { ...at, log };
}

/** One pass; returns what it found. */
function scrub(...logs: readonly Pick<Log, 'upkeep'>[]): StorageError[] {
  const found: StorageError[] = [];
  for (const { upkeep } of logs) upkeep.onDamage = (error) => found.push(error);
  const targets = () => logs.flatMap(({ upkeep }) => upkeep.scrubTargets());
  const scrubber = new Scrubber(targets, { intervalMs: 1, bytesPerSecond: 1e9 }, 0);
  for (let nowMs = 0; scrubber.progress.passes === 0; nowMs += 1) scrubber.tick(nowMs);
  return found;
}

const pathsIn = ({ disk }: Machine, directory: string, ending: string): string[] =>
  disk
    .list(directory)
    .filter((name) => name.endsWith(ending))
    .map((name) => `${directory}/${name}`);

function restarted({ disk }: Machine): LogStore {
  disk.crash('allLost');
  return openOn(disk);
}

describe('the scrub', () => {
  it('finds nothing in intact files, even during a write', () => {
    const { log } = filled();
    log.append(entriesOf(101, 102, 1));
    log.flush(() => {});
    expect(scrub(log)).toEqual([]);
  });

  it('finds every flipped bit that startup would find', () => {
    const intact = filled();
    const [segment] = pathsIn(intact, DIRECTORY, '.seg');
    const [state] = pathsIn(intact, DIRECTORY, '.state');
    const places = [segment!, state!].flatMap((path) => {
      const end = intact.disk.contentOf(path).findLastIndex((byte) => byte !== 0);
      const offsets = [0, 13, 20, 70, 90, 4100, 4120, 4130, 4133, 5000, end - 9, end];
      return offsets.map((offset) => ({ path, offset }));
    });
    for (const { path, offset } of places) {
      const { disk, log } = filled();
      disk.flipBit(path, offset, 6);
      expect(
        scrub(log).map(({ file }) => file),
        `${path} at ${offset}`,
      ).toEqual([path]);
    }
  });

  it('finds a file that cannot be read, and one that was deleted', () => {
    const at = filled();
    const [first, second] = pathsIn(at, DIRECTORY, '.seg');
    at.disk.makeUnreadable(first!, 5000);
    at.disk.remove(second!);
    expect(scrub(at.log).map(({ file }) => file)).toEqual([first, second]);
  });

  it('keeps its pace, and pauses before each pass', () => {
    const { log } = filled();
    const pace = { intervalMs: 5000, bytesPerSecond: 64 * 1024 };
    const scrubber = new Scrubber(() => log.upkeep.scrubTargets(), pace, 0);
    const bytesAt = new Map<number, number>();
    for (let nowMs = 0; nowMs <= 6000; nowMs += 10) {
      scrubber.tick(nowMs);
      bytesAt.set(nowMs, scrubber.progress.bytes);
    }
    expect([4990, 5000, 5990].map((ms) => bytesAt.get(ms))).toEqual([0, 65_536, 65_536]);
    expect(bytesAt.get(6000)).toBeGreaterThan(65_536);
  });
});

describe('the repair of an open log', () => {
  it.each(['oldest', 'current'])('drops the %s segment once a snapshot covers it', (which) => {
    const at = filled();
    const { disk, queue, log } = at;
    const path = pathsIn(at, DIRECTORY, '.seg').at(which === 'oldest' ? 0 : -2)!;
    disk.flipBit(path, 4200, 0);
    scrub(log);
    for (let step = 0; step < 2; step += 1) {
      log.upkeep.dropDamaged(100);
      queue.runAll();
    }
    expect(log.firstIndex()).toBe(1);
    snapshot(at, log, log.upkeep.damage!.index);
    log.upkeep.dropDamaged(100);
    queue.runAll();
    expect(log.upkeep.damage).toBeUndefined();
    expect(pathsIn(at, DIRECTORY, '.seg')).not.toContain(path);
    const again = restarted(at);
    expect([again.lastIndex(), again.hardState().vote]).toEqual([100, 1]);
  });

  it('replaces a snapshot by one of the same index', () => {
    const at = filled();
    at.disk.flipBit(pathsIn(at, DIRECTORY, '.state')[0]!, 1000, 0);
    scrub(at.log);
    expect(at.log.upkeep.damage).toMatchObject({ isOfSnapshot: true, index: 10 });
    snapshot(at, at.log, 10);
    expect(at.log.upkeep.damage).toBeUndefined();
    expect(scrub(restarted(at))).toEqual([]);
  });

  it('recreates the prepared segment', () => {
    const at = filled();
    at.disk.flipBit(pathsIn(at, DIRECTORY, '.seg').at(-1)!, 6000, 0);
    expect(scrub(at.log)).toHaveLength(1);
    at.queue.runAll();
    expect(restarted(at).lastIndex()).toBe(100);
  });

  it('copies the intact records of a journal, and has the owner of a damaged one take a snapshot', () => {
    const at = machine();
    const place = { fileSystem: at.disk, directory: DIRECTORY, clusterId: 'flock', nodeId: 1 };
    const open = () => new SharedLog({ ...place, limits: SMALL, onNotCompacted: () => {} });
    const shared = open();
    const [one, two] = [shared.open(1), shared.open(2)];
    const settle = (): void => {
      for (let step = 0; step < 3; step += 1) {
        shared.compact();
        at.queue.runAll();
      }
    };
    one.append(entriesOf(1, 5, 1));
    two.append(entriesOf(1, 5, 1));
    shared.flush(() => {});
    settle();
    at.disk.flipBit(pathsIn(at, DIRECTORY, '.seg')[0]!, 4400, 0);
    expect(scrub(shared, one, two)).toHaveLength(1);
    settle();
    expect([one.upkeep.damage?.index, two.upkeep.damage]).toEqual([5, undefined]);
    snapshot(at, one, 5);
    one.upkeep.dropDamaged(5);
    settle();
    expect(shared.upkeep.damage).toBeUndefined();
    at.disk.crash('allLost');
    const again = open();
    expect(again.open(1).lastIndex()).toBe(5);
    expect(again.open(2).entries(1, 5, Infinity)).toHaveLength(5);
  });
});

describe('a log on a full disk', () => {
  it.each(['no space', 'a failed flush'])('waits after %s, and loses nothing', (how) => {
    const at = filled();
    const { disk, queue, log } = at;
    const outcomes: unknown[] = [];
    if (how === 'no space') disk.isFull = true;
    else disk.failNext('writeThrough', 'ENOSPC');
    for (const index of [101, 102]) {
      log.append(entriesOf(index, index, 1));
      log.flush((error) => outcomes.push(error));
      queue.runAll();
      disk.isFull = true;
      log.upkeep.retry();
    }
    expect([outcomes, log.persistedIndex]).toEqual([[], 100]);
    expect(log.upkeep.fullDisk?.message).toContain('ENOSPC');
    expect(pathsIn(at, DIRECTORY, '.tmp')).toEqual([]);
    disk.isFull = false;
    log.upkeep.retry();
    queue.runAll();
    expect([outcomes, log.upkeep.fullDisk]).toEqual([[undefined, undefined], undefined]);
    expect(restarted(at).entries(101, 102, Infinity)).toEqual(entriesOf(101, 102, 1));
  });

  it('waits when the next segment cannot be made', () => {
    const { disk, queue, log } = filled();
    disk.failNext('truncate', 'ENOSPC');
    const outcomes: unknown[] = [];
    for (let index = 101; log.upkeep.fullDisk === undefined; index += 1) {
      log.append(entriesOf(index, index, 1));
      log.flush(() => {});
      queue.runAll();
    }
    log.flush((error) => outcomes.push(error));
    for (let step = 0; step < 2; step += 1) {
      expect(outcomes).toEqual([]);
      log.upkeep.retry();
      queue.runAll();
    }
    expect([outcomes, log.upkeep.fullDisk]).toEqual([[undefined], undefined]);
  });

  it('fails the waiting flushes when its owner stops', () => {
    const { disk, queue, log } = filled();
    const outcomes: unknown[] = [];
    disk.isFull = true;
    log.append(entriesOf(101, 101, 1));
    log.flush((error) => outcomes.push(error));
    queue.runAll();
    log.upkeep.stopWaiting();
    expect(outcomes).toMatchObject([{ code: 'ioFailed' }]);
  });
});
