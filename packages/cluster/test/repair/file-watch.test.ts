import { LogStore, Scrubber } from '@bellwether/storage';
import { FaultyFileSystem } from '@bellwether/storage/testing';
import { describe, expect, it } from 'vitest';
import { FileWatch } from '../../src/consensus/repair/file-watch.ts';
import { RepairLog } from '../../src/shared/repair/repair-log.ts';

const membership = { voters: [1], votersOutgoing: [], learners: [] };
const repairOf = (path: string): string => `the damage in ${path} is repaired`;

/** A log with two entries and a snapshot of the first. Its writes complete in `settle`. */
function watchedLog() {
  const pending: (() => void)[] = [];
  const disk = new FaultyFileSystem({ random: () => 0.5, schedule: (run) => pending.push(run) });
  const place = { fileSystem: disk, directory: 'data', clusterId: 'flock', nodeId: 1 };
  const log = LogStore.open({ ...place, limits: { segmentBytes: 8192 } });
  const repairs: string[] = [];
  const record = new RepairLog({
    onEvent: (text, note) => {
      if (note?.event === 'fileRepaired') repairs.push(text);
    },
  });
  const watch = new FileWatch(log, record, 'node');
  log.upkeep.onDamage = (error) => watch.onDamage(error);

  const settle = (): void => {
    while (pending.length > 0) pending.shift()!();
  };
  const beginSnapshot = (index: number): void => {
    const writer = log.beginSnapshot({ index, term: 1, membership });
    writer.write(new Uint8Array(100));
    writer.commit(() => {});
  };
  /** Flips a bit in a file, lets the scrub find it, and returns the path. */
  const damage = (ending: string, position: number): string => {
    const names = disk.list('data').filter((name) => name.endsWith(ending));
    const path = `data/${names.sort()[position]}`;
    disk.flipBit(path, 20, 0);
    const pace = { intervalMs: 1, bytesPerSecond: 1e9 };
    const scrubber = new Scrubber(() => log.upkeep.scrubTargets(), pace, 0);
    for (let nowMs = 0; scrubber.progress.passes === 0; nowMs += 1) scrubber.tick(nowMs);
    return path;
  };
  /** Returns the repairs that this tick logs. */
  const tick = (): string[] => {
    watch.tick(0);
    return repairs.splice(0);
  };

  const data = new Uint8Array(1500);
  log.append([1, 2].map((index) => ({ index, term: 1, kind: 'command', data })));
  log.flush(() => {});
  beginSnapshot(1);
  settle();
  return { log, settle, beginSnapshot, damage, tick };
}

describe('fileRepaired is logged', () => {
  it('once for a snapshot that is replaced before the next tick', () => {
    const { settle, beginSnapshot, damage, tick } = watchedLog();
    beginSnapshot(2);
    const path = damage('.state', 0);
    settle();
    expect([tick(), tick()]).toEqual([[repairOf(path)], []]);
  });

  it('for a prepared segment, when its replacement is durable', () => {
    const { settle, damage, tick } = watchedLog();
    const path = damage('.seg', 1);
    expect(tick()).toEqual([]);
    settle();
    expect(tick()).toEqual([repairOf(path)]);
  });

  it('for each of several files, when none of them is left', () => {
    const { log, settle, beginSnapshot, damage, tick } = watchedLog();
    const paths = [damage('.seg', 0), damage('.state', 0)];
    beginSnapshot(2);
    settle();
    // The first call ends the segment, and the second removes it.
    for (let step = 0; step < 2; step += 1) {
      log.upkeep.dropDamaged(2);
      expect(tick()).toEqual([]);
      settle();
    }
    expect(tick()).toEqual(paths.map(repairOf));
  });
});
