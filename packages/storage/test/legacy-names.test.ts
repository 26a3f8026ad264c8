import { describe, expect, it } from 'vitest';
import { beginInitialSnapshot, findDirectoryOwner, SharedLog } from '../src/index.ts';
import type { FaultyFileSystem } from '../src/testing/index.ts';
import { isCrash } from './crash-scenario.ts';
import {
  DIRECTORY,
  entriesOf,
  flushed,
  machine,
  type Machine,
  metadataOf,
  openOn,
  SMALL,
  snapshotAt,
} from './harness.ts';

const APART = { logDirectory: 'log', limits: { ...SMALL, snapshotsKept: 2 } };
const snapshot = (index: number, extension: string): string =>
  `snapshot-${String(index).padStart(16, '0')}.${extension}`;
const namesIn = (disk: FaultyFileSystem, directory = DIRECTORY): readonly string[] =>
  disk.list(directory).filter((name) => !name.endsWith('.seg'));

function giveLegacyNames(disk: FaultyFileSystem, directory = DIRECTORY): void {
  for (const name of namesIn(disk, directory)) {
    disk.rename(`${directory}/${name}`, `${directory}/${name.replace('.state', '')}.snap`);
  }
  disk.syncDirectory(directory);
}

/** Two snapshots and a truncated log on another disk, as an earlier release leaves them. */
function legacyNode(): Machine {
  const { disk, queue } = machine();
  const store = openOn(disk, APART);
  for (const index of [20, 40]) {
    store.append(entriesOf(index - 19, index, 1, 300));
    flushed(store, queue);
    snapshotAt(store, queue, index, 1);
  }
  store.truncatePrefix(40);
  queue.runAll();
  expect(store.firstIndex()).toBeGreaterThan(1);
  store.close();
  giveLegacyNames(disk);
  return { disk, queue };
}

const RENAMED = ['log-elsewhere', snapshot(20, 'state'), snapshot(40, 'state')];

describe('a directory with *.snap files', () => {
  it('is read, and its files are renamed', () => {
    const { disk } = legacyNode();
    expect(findDirectoryOwner(disk, DIRECTORY)).toMatchObject({ nodeId: 1, logDirectory: 'log' });
    expect(openOn(disk, APART).openSnapshot()?.metadata.index).toBe(40);
    expect(namesIn(disk)).toEqual(RENAMED);
  });

  it('survives a crash or a failure at every operation of the renaming', () => {
    const { disk: original } = legacyNode();
    const whole = original.copy();
    const before = whole.operations;
    openOn(whole, APART);
    for (let step = 1; step <= whole.operations - before; step += 1) {
      for (const how of ['stopAt', 'failAt'] as const) {
        const disk = original.copy();
        disk[how](disk.operations + step, 'EIO');
        try {
          expect(openOn(disk, APART).openSnapshot()?.metadata.index).toBe(40);
        } catch (error) {
          if (!isCrash(error)) expect((error as Error).message).toContain('EIO');
        }
        disk.cancelFailures();
        disk.crash();
        expect(openOn(disk, APART).snapshot().index, `${how} ${step}`).toBe(40);
        expect(namesIn(disk), `${how} ${step}`).toEqual(RENAMED);
      }
    }
  });

  it('may have both kinds of names after a rollback, and the newest snapshot counts', () => {
    const { disk } = legacyNode();
    disk.rename(`${DIRECTORY}/${snapshot(20, 'snap')}`, `${DIRECTORY}/${snapshot(20, 'state')}`);
    const stale = disk.open(`${DIRECTORY}/log-elsewhere`, 'create');
    stale.write(Buffer.from('former'), 0);
    stale.close();
    expect(openOn(disk, APART).snapshot().index).toBe(40);
    expect(namesIn(disk)).toEqual(RENAMED);
  });

  it('is refused without its log', () => {
    const { disk } = legacyNode();
    expect(() => openOn(disk)).toThrow(expect.objectContaining({ code: 'misplacedLog' }));
    disk.remove(`${DIRECTORY}/log-elsewhere.snap`);
    expect(() => openOn(disk)).toThrow(expect.objectContaining({ code: 'missingSegment' }));
  });

  it('has the snapshots of its groups renamed, also of those that are not opened', () => {
    const { disk, queue } = machine();
    const options = { fileSystem: disk, directory: 'groups', clusterId: 'flock', nodeId: 1 };
    const shared = new SharedLog({ ...options, onNotCompacted: () => expect.unreachable() });
    const log = shared.open(7);
    log.append(entriesOf(1, 3, 1));
    log.beginSnapshot(metadataOf(3, 1)).commit((error) => expect(error).toBeUndefined());
    queue.runAll();
    shared.close(() => {});
    queue.runAll();
    giveLegacyNames(disk, 'groups/7');
    const reopened = new SharedLog({ ...options, onNotCompacted: () => expect.unreachable() });
    expect(namesIn(disk, 'groups/7')).toEqual([snapshot(3, 'state')]);
    expect(reopened.open(7).snapshot().index).toBe(3);
  });
});

it('an initial snapshot stays visible to earlier releases until the log refers to it', () => {
  const { disk, queue } = machine();
  disk.makeDirectory(DIRECTORY);
  const initial = { fileSystem: disk, directory: DIRECTORY, clusterId: 'flock', index: 9, term: 1 };
  beginInitialSnapshot(initial).commit((error) => expect(error).toBeUndefined());
  queue.runAll();
  const store = openOn(disk);
  expect(namesIn(disk)).toEqual([snapshot(9, 'snap')]);
  flushed(store, queue);
  expect(namesIn(disk)).toEqual([snapshot(9, 'state')]);
  expect(store.openSnapshot()?.metadata.index).toBe(9);
});
