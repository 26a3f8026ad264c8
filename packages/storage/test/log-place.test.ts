import { describe, expect, it, vi } from 'vitest';
import type { LogStore } from '../src/index.ts';
import type { FaultyFileSystem } from '../src/testing/index.ts';
import { isCrash } from './crash-scenario.ts';
import {
  entriesOf,
  flushed,
  hard,
  machine,
  type Machine,
  openOn,
  readAll,
  snapshotAt,
} from './harness.ts';

vi.setConfig({ testTimeout: 60_000 });

const DATA = 'data';
const LOG = 'disk/log';
const ENTRIES = 24;
const REFUSED = { code: 'misplacedLog' };

const openApart = (disk: FaultyFileSystem, logDirectory = LOG): LogStore =>
  openOn(disk, { logDirectory });

const segmentsIn = (disk: FaultyFileSystem, directory: string): readonly string[] =>
  disk.list(directory).filter((name) => name.endsWith('.seg'));

/** A stopped node with a vote and entries in several segments. */
function withLog(open: (disk: FaultyFileSystem) => LogStore, seed = 1): Machine {
  const { disk, queue } = machine(seed);
  const store = open(disk);
  store.setHardState(hard(2, 3, 0));
  for (let from = 1; from <= ENTRIES; from += 4) {
    store.append(entriesOf(from, from + 3, 2, 200));
    flushed(store, queue);
  }
  store.close();
  return { disk, queue };
}

function expectWhole(store: LogStore): void {
  expect(readAll(store)).toEqual(entriesOf(1, ENTRIES, 2, 200));
  expect(store.hardState()).toMatchObject({ term: 2, vote: 3 });
}

describe('a log with a separate directory', () => {
  it('keeps its segments there, and snapshots in the data directory', () => {
    const { disk, queue } = withLog(openApart);
    expect(segmentsIn(disk, LOG).length).toBeGreaterThan(2);
    expect(segmentsIn(disk, DATA)).toEqual([]);
    const store = openApart(disk);
    expectWhole(store);
    snapshotAt(store, queue, 20, 2);
    store.truncatePrefix(20);
    queue.runAll();
    store.close();
    expect(disk.list(DATA)).toEqual(['log-elsewhere', 'snapshot-0000000000000020.state']);
    disk.crash('allLost');
    expect(openApart(disk).lastIndex()).toBe(ENTRIES);
  });

  it('locks both directories or neither', () => {
    const { disk } = machine();
    const store = openApart(disk);
    expect(() => openOn(disk, { directory: 'other', logDirectory: LOG })).toThrow(/held/);
    disk.lock('other')();
    store.close();
    openApart(disk).close();
  });

  it("is never mistaken for a new node's when the setting or the mount is missing", () => {
    const { disk } = withLog(openApart);
    expect(() => openOn(disk)).toThrow(expect.objectContaining(REFUSED));
    expect(() => openOn(disk)).toThrow(/the log of data is in disk\/log/);
    expect(() => openApart(disk, 'empty')).toThrow(/is in disk\/log, not in empty/);
    const mounted = disk.copy();
    for (const name of segmentsIn(disk, LOG)) disk.remove(`${LOG}/${name}`);
    expect(() => openApart(disk)).toThrow(/Is its disk mounted/);
    expectWhole(openApart(mounted));
  });

  it('is not mixed up with another one', () => {
    const { disk } = withLog(openApart);
    disk.makeDirectory('stale');
    disk.open('stale/log-0000000000000001.seg', 'create').close();
    expect(() => openApart(disk, 'stale')).toThrow(/is in disk\/log, not in stale/);
    const { disk: other } = withLog(openOn);
    other.makeDirectory(LOG);
    const name = `${LOG}/log-0000000000000001.seg`;
    other.open(name, 'create').close();
    expect(() => openApart(other)).toThrow(expect.objectContaining(REFUSED));
    other.remove(name);
    expectWhole(openApart(other));
  });

  it('is found where its disk is mounted now', () => {
    const { disk } = withLog(openApart);
    disk.makeDirectory('moved');
    for (const name of segmentsIn(disk, LOG)) disk.rename(`${LOG}/${name}`, `moved/${name}`);
    openApart(disk, 'moved').close();
    expect(() => openOn(disk)).toThrow(/is in moved/);
  });
});

describe('moving a log to a separate directory', () => {
  it('moves it completely, despite a crash or a failure at any operation', () => {
    const { disk: original } = withLog(openOn);
    const whole = original.copy();
    const before = whole.operations;
    const moved = openApart(whole);
    expectWhole(moved);
    expect(segmentsIn(whole, DATA)).toEqual([]);
    const total = whole.operations - before;
    expect(total).toBeGreaterThan(20);
    for (let step = 1; step <= total; step += 1) {
      for (const how of ['power', 'kill', 'failure'] as const) {
        const disk = original.copy();
        if (how === 'failure') disk.failAt(disk.operations + step, 'EIO');
        else disk.stopAt(disk.operations + step);
        try {
          openApart(disk);
        } catch (error) {
          if (!isCrash(error)) expect((error as Error).message).toContain('EIO');
        }
        disk.cancelFailures();
        if (how === 'power') disk.crash();
        else disk.killProcess();
        expectWhole(openApart(disk));
        disk.crash();
        expectWhole(openApart(disk));
        expect(segmentsIn(disk, DATA), `${how} at ${step}`).toEqual([]);
      }
    }
  });

  it('copies it again if the node ran after an interrupted copy', () => {
    const { disk, queue } = withLog(openOn);
    disk.stopAt(disk.operations + 9);
    expect(() => openApart(disk)).toThrow();
    disk.killProcess();
    const store = openOn(disk);
    store.append(entriesOf(ENTRIES + 1, ENTRIES + 4, 2, 200));
    flushed(store, queue);
    store.close();
    expect(openApart(disk).lastIndex()).toBe(ENTRIES + 4);
  });
});
