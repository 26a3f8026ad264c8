import type { Entry, LogReader, RaftNode, Role } from '@bellwether/raft';
import { describe, expect, it } from 'vitest';
import {
  commandSequence,
  commandTimeMs,
  stampTime,
  writeItemHeader,
} from '../src/shared/command.ts';
import { AdmissionQueue } from '../src/consensus/driver/admission-queue.ts';
import { LIMITS } from '../src/shared/limits.ts';

const ITEM_BYTES = 28;
const TERM = 5;

function batchOf(origin: number, incarnation: number, ...sequences: number[]): Uint8Array {
  const bytes = new Uint8Array(sequences.length * (ITEM_BYTES + 1));
  let at = 0;
  for (const sequence of sequences) {
    at = writeItemHeader(bytes, at, { origin, incarnation, sequence, payloadBytes: 1 }) + 1;
  }
  return bytes;
}

function entryOf(index: number, origin: number, sequence: number, timeMs: number): Entry {
  const data = batchOf(origin, 7, sequence).subarray(4);
  stampTime(data, timeMs);
  return { index, term: 4, kind: 'command', data };
}

/**
 * A leader of term 5 whose log holds `earlier`, from index `firstIndex` on, and its own first
 * entry.
 */
function fixture(earlier: readonly Entry[], firstIndex = 1) {
  const proposed: Uint8Array[] = [];
  const core: { role: Role; term: number } & Record<string, unknown> = {
    role: 'leader' as const,
    term: TERM,
    termStartIndex: firstIndex + earlier.length,
    commitIndex: 0,
    state: { bootstrapIndex: -1 },
    propose: (data: Uint8Array) => (proposed.push(data), { outcome: 'accepted' }),
  };
  const log = {
    firstIndex: () => firstIndex,
    entries: (from: number, to: number) => earlier.slice(from - firstIndex, to - firstIndex + 1),
  } as unknown as LogReader;
  const queue = new AdmissionQueue(core as unknown as RaftNode, log, () => 1000);
  const add = (term: number, seenIndex: number, batch: Uint8Array) =>
    queue.add({ term, seenIndex, batch });
  const take = () => proposed.splice(0).map((data) => commandSequence(data));
  return { queue, add, take, proposed, core, termStartIndex: firstIndex + earlier.length };
}

const EARLIER = [entryOf(1, 2, 1, 500), entryOf(2, 2, 2, 5000), entryOf(3, 3, 9, 5000)];

describe('commands sent to a new leader', () => {
  it('are new if their origin has seen the first entry of the term', () => {
    const { queue, add, take, termStartIndex } = fixture(EARLIER);
    queue.onElected(TERM, 0);
    expect(add(TERM, termStartIndex, batchOf(2, 7, 1, 2, 3))).toBe(true);
    expect(take()).toEqual([1, 2, 3]);
  });

  it('that arrive early are admitted unless the log has them', () => {
    const { queue, add, take } = fixture(EARLIER);
    queue.onElected(TERM, 0);
    add(TERM, 0, batchOf(2, 7, 1, 2, 3));
    expect(take()).toEqual([3]);
    add(TERM, 2, batchOf(3, 7, 10));
    add(TERM, 3, batchOf(4, 7, 1));
    add(TERM, 1, batchOf(2, 8, 1));
    expect(take()).toEqual([10, 1, 1]);
  });

  it('after a batch that overtook the transfer are admitted only in order', () => {
    const { queue, add, take, core, termStartIndex } = fixture(EARLIER);
    core.role = 'follower';
    add(TERM, 0, batchOf(2, 7, 3));
    core.role = 'leader';
    queue.onElected(TERM, 0);
    add(TERM, 0, batchOf(2, 7, 4));
    expect(take()).toEqual([]);
    add(TERM, termStartIndex, batchOf(2, 7, 3, 4));
    expect(take()).toEqual([3, 4]);
  });

  it('after a dropped batch wait for the no-op that follows the first member list', () => {
    const { queue, add, take, core } = fixture([]);
    Object.assign(core, { state: { bootstrapIndex: 0 }, commitIndex: 2 });
    queue.onElected(TERM, 0);
    queue.onDropped({ term: TERM, seenIndex: 0, batch: batchOf(2, 7, 1) });
    add(TERM, 1, batchOf(2, 7, 2));
    expect(take()).toEqual([]);
    add(TERM, 2, batchOf(2, 7, 1, 2));
    expect(take()).toEqual([1, 2]);
  });

  it('that arrive early and again later are admitted once', () => {
    const { queue, add, take, termStartIndex } = fixture(EARLIER);
    queue.onElected(TERM, 0);
    add(TERM, 0, batchOf(2, 7, 1, 2, 3));
    add(TERM, termStartIndex, batchOf(2, 7, 3, 4));
    expect(take()).toEqual([3, 4]);
  });

  it('that arrive early from an origin behind the compacted log wait for a resend', () => {
    const earlier = [entryOf(8, 2, 2, 500)];
    const { queue, add, take, termStartIndex } = fixture(earlier, 8);
    queue.onElected(TERM, 7);
    add(TERM, 3, batchOf(2, 7, 1, 2, 3));
    add(TERM, 4, batchOf(2, 7, 4));
    expect(take()).toEqual([]);
    add(TERM, termStartIndex, batchOf(2, 7, 3, 4));
    expect(take()).toEqual([3, 4]);
  });

  it('that arrive early from an origin far behind are not looked up', () => {
    const earlier = Array.from({ length: LIMITS.earlierEntriesMax + 1 }, (_, i) => {
      return entryOf(i + 1, 2, i + 1, 500);
    });
    const { queue, add, take } = fixture(earlier);
    queue.onElected(TERM, earlier.length);
    add(TERM, 0, batchOf(2, 7, earlier.length + 1));
    expect(take()).toEqual([]);
    add(TERM, 1, batchOf(3, 7, 1));
    expect(take()).toEqual([1]);
  });

  it('that arrive early are not looked up if too many bytes would have to be scanned', () => {
    const large = entryOf(1, 2, 1, 500);
    const data = Buffer.concat([large.data, Buffer.alloc(LIMITS.earlierBytesMax / 2)]);
    const earlier = [1, 2].map((index) => ({ ...large, index, data }));
    const { queue, add, take } = fixture(earlier);
    queue.onElected(TERM, earlier.length);
    add(TERM, 0, batchOf(2, 7, 2));
    expect(take()).toEqual([]);
  });

  it('wait for the first entry of the term while the state is being restored', () => {
    const { queue, add, take, termStartIndex } = fixture([]);
    queue.onElected(TERM, undefined);
    add(TERM, termStartIndex, batchOf(2, 7, 1));
    expect(take()).toEqual([]);
    queue.onTermOpened(TERM);
    queue.retry();
    expect(take()).toEqual([1]);
  });

  it('are not stamped earlier than undelivered entries of earlier terms', () => {
    const { queue, add, proposed } = fixture(EARLIER);
    queue.onElected(TERM, 1);
    add(TERM, 3, batchOf(4, 7, 1));
    expect(proposed.map((data) => commandTimeMs(data))).toEqual([5000]);
  });

  it('wait for the first entry of the term if earlier timestamps are unknown', () => {
    const { queue, add, take, termStartIndex } = fixture([entryOf(8, 2, 1, 500)], 8);
    queue.onElected(TERM, 3);
    add(TERM, termStartIndex, batchOf(2, 7, 2));
    queue.retry();
    expect(take()).toEqual([]);
    queue.onTermOpened(TERM);
    queue.retry();
    expect(take()).toEqual([2]);
  });

  it('are dropped if they are for another term, or truncated', () => {
    const { queue, add, take } = fixture(EARLIER);
    queue.onElected(TERM, 0);
    expect(add(TERM - 1, 3, batchOf(2, 7, 3))).toBe(true);
    expect(add(TERM, 3, batchOf(2, 7, 3).subarray(0, 9))).toBe(false);
    expect(add(TERM, 0, new Uint8Array(3))).toBe(false);
    expect(take()).toEqual([]);
  });
});

describe('commands piggybacked on votes', () => {
  const campaign = (earlier: readonly Entry[]) => {
    const stage = fixture(earlier);
    stage.core.role = 'candidate';
    const elect = () => {
      stage.core.role = 'leader';
      stage.queue.onElected(TERM, 0);
    };
    return { ...stage, elect };
  };

  it('are admitted once after the election, unless the log has them', () => {
    const { add, elect, take } = campaign(EARLIER);
    add(TERM, 0, batchOf(2, 7, 1, 2, 3));
    add(TERM, 0, batchOf(4, 7, 1));
    add(TERM, 0, batchOf(2, 7, 4));
    expect(take()).toEqual([]);
    elect();
    expect(take()).toEqual([3, 1, 4]);
    add(TERM, 3, batchOf(2, 7, 3, 4, 5));
    expect(take()).toEqual([5]);
  });

  it('are admitted from the deciding vote, before the queue knows of the election', () => {
    const { core, add, elect, take } = campaign([]);
    core.role = 'leader';
    add(TERM, 0, batchOf(2, 7, 1));
    expect(take()).toEqual([]);
    elect();
    expect(take()).toEqual([1]);
  });

  it('are not admitted after a dropped batch of the same origin, until it is resent', () => {
    const { queue, add, elect, take } = campaign([]);
    queue.onDropped({ term: TERM, seenIndex: 0, batch: batchOf(2, 7, 1) });
    add(TERM, 0, batchOf(2, 7, 2));
    elect();
    expect(take()).toEqual([]);
    add(TERM, 1, batchOf(2, 7, 1, 2));
    expect(take()).toEqual([1, 2]);
  });

  it('are not admitted in another term', () => {
    const { core, queue, add, take } = campaign([]);
    add(TERM, 0, batchOf(2, 7, 1));
    Object.assign(core, { role: 'leader', term: TERM + 1 });
    queue.onElected(TERM + 1, 0);
    expect(take()).toEqual([]);
  });

  it('are dropped from the limit onwards, to preserve their order', () => {
    const { add, elect, take } = campaign([]);
    const large = Buffer.concat([batchOf(2, 7, 2), Buffer.alloc(LIMITS.piggybackedBytesMax)]);
    add(TERM, 0, batchOf(2, 7, 1));
    add(TERM, 0, large);
    add(TERM, 0, batchOf(2, 7, 3));
    elect();
    expect(take()).toEqual([1]);
    add(TERM, 0, batchOf(2, 7, 4));
    expect(take()).toEqual([]);
    add(TERM, 1, batchOf(2, 7, 1, 2, 3, 4));
    expect(take()).toEqual([2, 3, 4]);
  });

  it('are not admitted after a batch that arrived before the term was known', () => {
    const { core, add, elect, take, termStartIndex } = campaign([]);
    Object.assign(core, { role: 'follower', term: TERM - 1 });
    add(TERM, 0, batchOf(2, 7, 1));
    Object.assign(core, { role: 'candidate', term: TERM });
    add(TERM, 0, batchOf(2, 7, 2));
    add(TERM, 0, batchOf(3, 7, 1));
    elect();
    expect(take()).toEqual([1]);
    add(TERM, 0, batchOf(2, 7, 3));
    expect(take()).toEqual([]);
    add(TERM, termStartIndex, batchOf(2, 7, 1, 2, 3));
    expect(take()).toEqual([1, 2, 3]);
  });

  it('are admitted in a later term, whatever was missed in earlier ones', () => {
    const { core, add, elect, take } = campaign([]);
    Object.assign(core, { role: 'follower', term: TERM - 2 });
    add(TERM - 1, 0, batchOf(2, 7, 1));
    Object.assign(core, { role: 'candidate', term: TERM });
    add(TERM, 0, batchOf(2, 7, 1, 2));
    elect();
    expect(take()).toEqual([1, 2]);
  });
});
