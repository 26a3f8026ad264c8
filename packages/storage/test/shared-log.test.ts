import type { Entry } from '@bellwether/raft';
import { describe, expect, it } from 'vitest';
import type { Log } from '../src/log.ts';
import { SharedLog } from '../src/journal/shared-log.ts';
import { CrashError, FaultyFileSystem } from '../src/testing/faulty-file-system.ts';

const SEGMENT_BYTES = 8192;
const membership = { voters: [1], votersOutgoing: [], learners: [] };

const entryAt = (index: number, term = 1): Entry => ({
  index,
  term,
  kind: 'command',
  data: new Uint8Array(300).fill(index + term),
});

const entriesOf = (log: Log): Entry[] =>
  log
    .entries(log.firstIndex(), log.lastIndex(), Infinity)
    .map((entry) => ({ ...entry, data: new Uint8Array(entry.data) }));

/** A disk whose power can be cut at a given operation. */
class Machine {
  readonly operations: string[] = [];
  readonly fileSystem: FaultyFileSystem;
  cutAt = Infinity;
  shared: SharedLog;
  #jobs: (() => void)[] = [];

  constructor(seed = 1) {
    let state = seed;
    this.fileSystem = new FaultyFileSystem({
      random: () => (state = (state * 48_271) % 2_147_483_647) / 2_147_483_647,
      schedule: (job) => void this.#jobs.push(job),
      onOperation: (kind) => {
        if (this.operations.push(kind) >= this.cutAt) throw new CrashError();
      },
    });
    this.shared = this.#open();
  }

  /** Throws after the power cut. */
  flush(): void {
    this.shared.flush(rethrow);
    while (this.#jobs.length > 0) this.#jobs.shift()?.();
  }

  losePower(): void {
    this.cutAt = Infinity;
    this.#jobs = [];
    this.fileSystem.crash();
    this.shared = this.#open();
  }

  /** Writes an entry; every tenth replaces the log by a snapshot. */
  write(log: Log): void {
    const index = log.lastIndex() + 1;
    log.append([entryAt(index)]);
    log.flush(rethrow);
    this.flush();
    if (index % 10 !== 0) return;
    log.beginSnapshot({ index, term: 1, membership }).commit(rethrow);
    this.flush();
    log.truncatePrefix(index - 2);
    this.shared.compact();
  }

  #open(): SharedLog {
    return new SharedLog({
      fileSystem: this.fileSystem,
      directory: '/groups',
      clusterId: 'test',
      nodeId: 1,
      limits: { segmentBytes: SEGMENT_BYTES, cacheBytesMax: 0, writeBufferBytes: 1024 },
      onNotCompacted: rethrow,
    });
  }
}

function rethrow(error: unknown): void {
  if (error !== undefined) throw error as Error;
}

const QUIET = [entryAt(1), entryAt(2, 2), entryAt(3, 3)];
const VOTE = { term: 3, vote: 2, commit: 1 };

/** Group 1 gets entries of which some are replaced, and a vote. */
function withQuietGroup(machine: Machine): Machine {
  const log = machine.shared.open(1);
  log.append([1, 2, 3, 4].map((index) => entryAt(index)));
  log.append(QUIET.slice(1));
  log.setHardState(VOTE);
  machine.flush();
  return machine;
}

describe('a shared log', () => {
  it('makes the entries of a hundred groups durable with one write', () => {
    const machine = new Machine();
    const logs = Array.from({ length: 100 }, (_, at) => machine.shared.open(at + 1));
    for (const log of logs) log.append([entryAt(1)]);
    for (const log of logs) log.flush(rethrow);
    expect(logs.filter((log) => log.persistedIndex > 0)).toEqual([]);
    machine.flush();
    expect(machine.operations.filter((kind) => kind === 'writeThrough')).toHaveLength(1);
    expect(logs.every((log) => log.persistedIndex === 1)).toBe(true);
  });

  it("stays small despite a quiet group, and keeps that group's entries", () => {
    const machine = withQuietGroup(new Machine());
    const busy = machine.shared.open(2);
    while (busy.lastIndex() < 2000) machine.write(busy);
    expect(machine.shared.bytes).toBeLessThan(6 * SEGMENT_BYTES);
    machine.losePower();
    expect(entriesOf(machine.shared.open(1))).toEqual(QUIET);
  });

  it('joins the many short records of a group that takes no snapshot', () => {
    const machine = new Machine();
    const log = machine.shared.open(1);
    const entries = Array.from({ length: 1000 }, (_, at) => ({
      ...entryAt(at + 1),
      data: Uint8Array.of(at),
    }));
    for (const entry of entries) log.append([entry]);
    const bytes = log.logBytes;
    machine.shared.compact();
    machine.flush();
    machine.losePower();
    const again = machine.shared.open(1);
    expect(again.logBytes).toBeLessThan(bytes / 3);
    expect(entriesOf(again)).toEqual(entries);
  });

  it(
    'loses nothing that was durable, at whichever operation the power is cut',
    { timeout: 120_000 },
    () => {
      for (let cut = 1; cut <= 350; cut += 1) {
        const machine = withQuietGroup(new Machine(cut));
        const busy = machine.shared.open(2);
        machine.cutAt = machine.operations.length + cut;
        expect(() => {
          for (;;) machine.write(busy);
        }).toThrow();
        expect(machine.operations.length).toBeGreaterThanOrEqual(machine.cutAt);
        machine.losePower();
        const [quiet, again] = [machine.shared.open(1), machine.shared.open(2)];
        expect([entriesOf(quiet), quiet.hardState()]).toEqual([QUIET, VOTE]);
        expect(again.lastIndex()).toBeGreaterThanOrEqual(busy.persistedIndex);
        expect(entriesOf(again).filter(({ index, data }) => data[299] !== index + 1)).toEqual([]);
        if (cut === 350) expect(machine.fileSystem.list('/groups').join()).toContain('.state');
      }
    },
  );

  it('erases a group with its snapshots, and no other', () => {
    const machine = withQuietGroup(new Machine());
    const gone = machine.shared.open(2);
    while (gone.lastIndex() < 10) machine.write(gone);
    machine.shared.erase(2);
    machine.flush();
    machine.losePower();
    expect(machine.shared.groups).toEqual([1]);
    expect(machine.fileSystem.list('/groups/2')).toEqual([]);
  });
});
