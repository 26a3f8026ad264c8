/*
 * After a failed write, reads still return the written data from the page cache, and the next flush
 * succeeds without writing anything (see Inode). So data found at startup may not be on disk.
 */
import { describe, expect, it, vi } from 'vitest';
import type { LogStore } from '../src/index.ts';
import type { FaultyFileSystem } from '../src/testing/index.ts';
import { check, operationsOfScenario, playUntilFailure } from './crash-scenario.ts';
import { entriesOf, flushed, hard, machine, openOn, readAll } from './harness.ts';

vi.setConfig({ testTimeout: 60_000 });

const SEEDS = 40;

/** The state that a store reports as durable. */
const saidBy = (store: LogStore): object => ({
  entries: readAll(store).map(({ index, term }) => ({ index, term })),
  hardState: store.hardState(),
  snapshot: store.snapshot(),
});

/** Some batches, then one with a vote whose write fails. */
function withFailedWrite(seed: number): FaultyFileSystem {
  const { disk, queue } = machine(seed);
  const store = openOn(disk);
  // Among them: the last batch of a segment, and the first of the next.
  const batches = seed % 10;
  for (let batch = 0; batch < batches; batch += 1) {
    store.append(entriesOf(3 * batch + 1, 3 * batch + 3, 1, 400));
    flushed(store, queue);
  }
  store.append(entriesOf(3 * batches + 1, 3 * batches + 5, 2, 400));
  store.setHardState(hard(2, 3, 1));
  disk.failNext('writeThrough', 'EIO');
  expect(() => flushed(store, queue)).toThrow(/EIO/);
  disk.killProcess();
  return disk;
}

describe('the state recovered from a log whose last write failed', () => {
  it('is still true after a power cut', () => {
    for (let seed = 1; seed <= SEEDS; seed += 1) {
      const disk = withFailedWrite(seed);
      const said = saidBy(openOn(disk));
      disk.crash();
      expect(saidBy(openOn(disk)), `seed ${seed}`).toEqual(said);
    }
  });

  it('matches the disk after the page cache is dropped', () => {
    for (let seed = 1; seed <= SEEDS; seed += 1) {
      const disk = withFailedWrite(seed);
      disk.dropCaches();
      const store = openOn(disk);
      expect(store.lastIndex()).toBeGreaterThanOrEqual(3 * (seed % 10));
      const said = saidBy(store);
      disk.crash();
      expect(saidBy(openOn(disk)), `seed ${seed}`).toEqual(said);
    }
  });

  it('is still true if the first restart also failed, at any operation', () => {
    for (let step = 1; step <= 20; step += 1) {
      const disk = withFailedWrite(step);
      disk.failAt(disk.operations + step, 'EIO');
      try {
        openOn(disk);
      } catch (error) {
        expect((error as Error).message).toContain('EIO');
      }
      disk.cancelFailures();
      disk.killProcess();
      const said = saidBy(openOn(disk));
      disk.crash();
      expect(saidBy(openOn(disk)), `step ${step}`).toEqual(said);
    }
  });
});

describe('a failure of any single operation', () => {
  it('loses nothing that was acknowledged, or that the next start reported', () => {
    const total = operationsOfScenario();
    for (let operation = 1; operation <= total; operation += 1) {
      const [{ disk }, scenario] = playUntilFailure(operation, operation);
      disk.killProcess();
      const store = openOn(disk);
      if (scenario !== undefined) check(store, scenario, `operation ${operation}`);
      const said = saidBy(store);
      for (const fate of ['allLost', 'random'] as const) {
        const copy = disk.copy();
        copy.crash(fate);
        expect(saidBy(openOn(copy)), `operation ${operation}, ${fate}`).toEqual(said);
      }
    }
  });
});
