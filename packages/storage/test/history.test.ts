import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Entry } from '@bellwether/raft';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { OnDone } from '../src/file-system.ts';
import { listRetired } from '../src/history/history-files.ts';
import { HistoryKeeper, RetiringFileSystem } from '../src/history/history-keeper.ts';
import { LogHistory } from '../src/history/log-history.ts';
import { LogStore } from '../src/log-store.ts';
import type { Log } from '../src/log.ts';
import { SharedLog } from '../src/journal/shared-log.ts';

const HOUR_MS = 3_600_000;
const membership = { voters: [1], votersOutgoing: [], learners: [] };

const done = (begin: (onDone: OnDone) => void): Promise<void> =>
  new Promise((resolve, reject) => begin((error) => (error ? reject(error) : resolve())));

const entryAt = (index: number, term = 1): Entry => ({
  index,
  term,
  kind: 'command',
  data: new Uint8Array(1_000).fill(index),
});

const range = (from: number, to: number): number[] =>
  Array.from({ length: to - from + 1 }, (_, at) => from + at);

class Node {
  readonly directory = mkdtempSync(join(tmpdir(), 'bellwether-history-'));
  readonly logDirectory: string;
  readonly keeper: HistoryKeeper;
  readonly fileSystem: RetiringFileSystem;
  wallMs = 1_000 * HOUR_MS;

  constructor(bytesMax = 2 ** 30, logFolder = '') {
    onTestFinished(() => rmSync(this.directory, { recursive: true, maxRetries: 5 }));
    this.logDirectory = join(this.directory, logFolder);
    const roots = [this.directory, this.logDirectory];
    this.keeper = new HistoryKeeper(roots, { ageMsMax: HOUR_MS, bytesMax }, () => this.wallMs);
    this.fileSystem = new RetiringFileSystem(this.keeper);
  }

  place(folder = '') {
    const owner = { clusterId: 'test', nodeId: 1, limits: { segmentBytes: 8_192 } };
    const directories = {
      directory: this.directory + folder,
      logDirectory: this.logDirectory + folder,
    };
    return { fileSystem: this.fileSystem, ...directories, ...owner };
  }

  get retiredBytes(): number {
    const files = listRetired(this.fileSystem, [this.directory, this.logDirectory]);
    return files.reduce((sum, { path }) => sum + statSync(path).size, 0);
  }

  /** A segment grows beyond its size while the next one is not ready. */
  async untilPrepared(): Promise<void> {
    const isPrepared = (): boolean =>
      !readdirSync(this.logDirectory).some((name) => name.endsWith('.tmp'));
    do await nextTurn();
    while (!isPrepared());
  }

  /** The committed entries after each base, by its index. */
  read(group?: number): Map<number, Entry[]> {
    const history = new LogHistory({ ...this.place(), group });
    return new Map(
      history.bases.map((base) => [base.index, [...history.entriesAfter(base)].flat()]),
    );
  }
}

/** Commits entries up to `last`; every twentieth replaces the log by a snapshot. */
async function write(log: Log, last: number, flush = (onDone: OnDone) => log.flush(onDone)) {
  const term = Math.max(1, log.hardState().term);
  for (const index of range(log.lastIndex() + 1, last)) {
    log.append([entryAt(index, term)]);
    log.setHardState({ term, vote: 0, commit: index });
    await done(flush);
    if (index % 20 !== 0) continue;
    await done((onDone) => log.beginSnapshot({ index, term, membership }).commit(onDone));
    log.truncatePrefix(index);
  }
}

const close = (log: { close(onClosed: () => void): void }) =>
  new Promise<void>((resolve) => log.close(resolve));
const indexesOf = (entries: readonly Entry[] = []): number[] => entries.map(({ index }) => index);

describe('the history of a log', () => {
  it.each(['', 'log'])('has every entry, with the log directory "%s"', async (logFolder) => {
    const node = new Node(undefined, logFolder);
    const log = LogStore.open(node.place());
    await write(log, 70);
    await close(log);
    expect(log.firstIndex()).toBeGreaterThan(40);
    expect([...node.read().keys()]).toEqual([0, 20, 40, 60]);
    expect(node.read().get(0)).toEqual(range(1, 70).map((index) => entryAt(index)));
    expect(indexesOf(node.read().get(40))).toEqual(range(41, 70));
  });

  it('stays within its size and age limits, and keeps the entries of every remaining snapshot', async () => {
    const node = new Node(50_000);
    const log = LogStore.open(node.place());
    await write(log, 130, (onDone) =>
      log.flush(() => void node.untilPrepared().then(() => onDone(undefined))),
    );
    await close(log);
    expect(node.retiredBytes).toBeLessThanOrEqual(50_000);
    expect([...node.read().keys()]).toEqual([100, 120]);
    for (const [index, entries] of node.read())
      expect(indexesOf(entries)).toEqual(range(index + 1, 130));
    node.wallMs += HOUR_MS + 1_000;
    await node.keeper.prune();
    expect(node.retiredBytes).toBe(0);
    expect(indexesOf(node.read().get(120))).toEqual(range(121, 130));
  });

  it('is not pushed out by a snapshot that exceeds its size', async () => {
    // Room for all segments, whose number depends on the timing.
    const node = new Node(400_000);
    const log = LogStore.open(node.place());
    await write(log, 25);
    const large = log.beginSnapshot({ index: 25, term: 1, membership });
    large.write(new Uint8Array(500_000));
    await done((onDone) => large.commit(onDone));
    await write(log, 45);
    await close(log);
    expect(indexesOf(node.read().get(20))).toEqual(range(21, 45));
  });

  it('has neither replaced nor uncommitted entries, and ends at an installed snapshot', async () => {
    const node = new Node();
    const log = LogStore.open(node.place());
    await write(log, 3);
    log.append([entryAt(4), entryAt(5)]);
    await done((onDone) => log.flush(onDone));
    log.append([entryAt(4, 2), entryAt(5, 2), entryAt(6, 2)]);
    log.setHardState({ term: 2, vote: 0, commit: 4 });
    const received = { index: 6, term: 3, membership };
    await done((onDone) => log.beginSnapshot(received).commit(onDone));
    log.installSnapshot(received);
    log.setHardState({ term: 3, vote: 0, commit: 6 });
    await write(log, 9);
    await close(log);
    expect(
      node
        .read()
        .get(0)
        ?.map(({ term }) => term),
    ).toEqual([1, 1, 1, 2]);
    expect(indexesOf(node.read().get(6))).toEqual([7, 8, 9]);
  });

  it('is not inherited by a new log in the same directory', async () => {
    const node = new Node();
    const log = LogStore.open(node.place());
    await write(log, 50);
    await close(log);
    for (const name of readdirSync(node.directory)) {
      if (name !== 'history') rmSync(join(node.directory, name), { recursive: true });
    }
    await close(LogStore.open(node.place()));
    expect(node.retiredBytes).toBe(0);
  });

  it('has the entries of a quiet group whose records were copied, and then left the history', async () => {
    const node = new Node(100_000);
    const shared = new SharedLog({ ...node.place('/groups'), onNotCompacted: () => undefined });
    const [quiet, busy] = [shared.open(1), shared.open(2)];
    const flush = (onDone: OnDone): void => {
      shared.compact();
      shared.flush(onDone);
    };
    for (const round of range(1, 6)) {
      await write(quiet, round, flush);
      await write(busy, round * 30, flush);
    }
    await write(busy, 310, flush);
    await close(shared);
    expect(listRetired(node.fileSystem, [node.directory])[0]?.stamp).toBeGreaterThan(
      node.wallMs + 10,
    );
    expect(node.read(1).get(0)).toEqual(range(1, 6).map((index) => entryAt(index)));
    const [, ...withSnapshot] = node.read(2);
    expect(withSnapshot.length).toBeGreaterThan(1);
    for (const [index, entries] of withSnapshot)
      expect(indexesOf(entries)).toEqual(range(index + 1, 310));
  });
});
