import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { OrderedNames } from '../../../src/objects/queues/ordered-names.ts';
import { Picker } from '../../../src/objects/queues/picker.ts';
import { QueueIndex } from '../../../src/objects/queues/queue-index.ts';
import {
  decodeFailed,
  entryName,
  factsOf,
  plainEntryName,
  rankOfEntry,
  timedName,
  timeOf,
} from '../../../src/objects/queues/layout.ts';
import { reserveShareOf } from '../../../src/zookeeper/requests/reserve-shares.ts';
import { numbers } from './support.ts';

const entry = (sequence: number, priority = 100): string => entryName({ priority }, sequence);
const keys = fc.oneof(
  fc.string({ unit: 'binary', minLength: 1 }),
  fc.constantFrom('a.p1', '-0000000001', 'x/taken/y'),
);

describe('the names of items', () => {
  it('keep all facts, whatever the key', async () => {
    const anyFacts = fc.record({
      priority: fc.nat(999),
      key: keys,
      attempts: fc.nat(),
      attemptsMax: fc.constantFrom(1, 1e21, Infinity),
    });
    await fc.assert(
      fc.property(anyFacts, fc.nat(), (facts, number) => {
        expect(factsOf(entryName(facts, number))).toEqual({ ...facts, id: String(number) });
        expect(rankOfEntry(entryName(facts, number))).toBe(
          rankOfEntry(entry(number, facts.priority)),
        );
        const timed = timedName(number, { ...facts, id: 'a-1' });
        expect([timeOf(timed), factsOf(timed)]).toEqual([number, { ...facts, id: 'a-1' }]);
      }),
    );
  });

  it('are read as formats 1 and 2 wrote them', () => {
    expect(factsOf('entry-007-0000000042')).toEqual({ priority: 7, id: '42' });
    expect(factsOf('001790000000000-100-i42.ka%2Eb.m9.a2.c1.p5.s6.n7.zlater')).toEqual({
      priority: 100,
      id: '42',
      key: 'a.b',
      attemptsMax: 9,
      attempts: 2,
      crashes: 1,
      putMs: 5,
      startedMs: 6,
      noticedMs: 7,
    });
    const { failure, value } = decodeFailed(
      Buffer.from('{"atMs":1,"reason":"timeout","message":"m","replica":"r"}\n[\n1]'),
    );
    expect([failure, String(value)]).toEqual([
      { atMs: 1, reason: 'timeout', message: 'm', replica: 'r' },
      '[\n1]',
    ]);
  });

  it("give moves, but no put, a share of the quota's reserve", async () => {
    const shareOf = (name: string): number =>
      reserveShareOf({ path: `/apps/a/queues/q/entries/${name}`, kind: 'persistent', bytes: 9 }, 0);
    await fc.assert(
      fc.property(keys, (key) => {
        expect(shareOf(entryName({ priority: 1, key }))).toBe(0);
        expect(shareOf(entryName({ priority: 1, key, id: '1', putMs: 1 }))).toBeGreaterThan(0);
      }),
    );
  });
});

it('OrderedNames behaves as a sorted set', async () => {
  const name = fc
    .tuple(fc.nat(1), fc.nat(400), fc.constantFrom(undefined, 'a', 'b'))
    .map(([priority, sequence, key]) => entryName({ priority, key }, sequence));
  const changes = fc.array(fc.tuple(fc.nat(3), name), { minLength: 1_500, maxLength: 2_000 });
  await fc.assert(
    fc.property(changes, (all) => {
      const [names, model] = [new OrderedNames(rankOfEntry, plainEntryName), new Set<string>()];
      for (const [kind, one] of all)
        for (const set of [names, model]) set[kind === 0 ? 'delete' : 'add'](one);
      const sorted = [...model].sort().sort((a, b) => rankOfEntry(a) - rankOfEntry(b));
      expect([names.size, names.first(Infinity)]).toEqual([model.size, sorted]);
      expect([...names.from(200)].map(([it]) => it)).toEqual(
        sorted.filter((it) => rankOfEntry(it) >= 200),
      );
      expect([...model].every((it) => names.delete(it))).toBe(true);
      expect([names.size, names.firstRank]).toEqual([0, Infinity]);
    }),
    { numRuns: 5 },
  );
});

it('the index depends only on which znodes exist', async () => {
  const change = fc.tuple(
    fc.constantFrom('entries', 'taken', 'runs'),
    fc.constantFrom('add', 'delete'),
  );
  await fc.assert(
    fc.property(fc.array(change), (changes) => {
      const [index, there] = [new QueueIndex(), new Set<string>()];
      for (const [folder, kind] of changes) {
        index.update(folder, entry(1), kind);
        there[kind](folder);
      }
      expect(index.waiting.has(entry(1))).toBe(there.has('entries') && there.size === 1);
      expect(index.started.has(entry(1))).toBe(there.has('entries') && there.size > 1);
      expect(index.crashed.has(entry(1))).toBe(there.has('runs') && !there.has('taken'));
    }),
  );
});

describe('the picker', () => {
  const SEATS = ['a', 'b', 'c'];
  function requestFor(seat: string, entries: readonly string[]) {
    const index = new QueueIndex();
    for (const name of SEATS) index.update('workers', name, 'add');
    for (const name of entries) index.update('entries', name, 'add');
    return { index, seat, reserved: new Set<string>(), count: 3, nowMs: 0 };
  }
  const nine = numbers(9).map((at) => entry(at));

  it('gives each entry to one consumer, and to any once that one is late', () => {
    const picks = SEATS.flatMap((seat) => new Picker().spread(requestFor(seat, nine)).names);
    expect(picks.sort()).toEqual(nine);
    const [picker, request] = [new Picker(), requestFor('c', nine.slice(0, 2))];
    const { names, againMs } = picker.spread(request);
    expect(names).toEqual([]);
    expect(picker.spread({ ...request, nowMs: againMs }).names).toEqual(nine.slice(0, 2));
  });

  it('relieves a slow consumer of its later entries, and of its first only much later', () => {
    const ofA = numbers(20).map((at) => entry(3 * at));
    const [picker, request] = [new Picker(), requestFor('b', ofA)];
    for (const nowMs of [0, 50])
      expect(picker.spread({ ...request, nowMs }).names).toEqual(ofA.slice(12, 15));
    expect(picker.spread({ ...request, nowMs: 1_000 }).names).toEqual(ofA.slice(0, 3));
  });

  it('passes no entry for one of lower priority, or beyond the free slots', () => {
    expect(new Picker().spread(requestFor('a', [entry(10, 1), ...nine])).names).toEqual([]);
    expect(new Picker().spread(requestFor('b', nine), 1).names).toEqual([]);
  });

  it('in strict order, gives the turns evenly to one consumer at a time', () => {
    const turns = numbers(300).flatMap((at) =>
      SEATS.filter(
        (seat) => new Picker().inTurn(requestFor(seat, [entry(3 * at)])).names.length > 0,
      ),
    );
    expect(turns).toHaveLength(300);
    for (const seat of SEATS) expect(turns.filter((it) => it === seat).length).toBeGreaterThan(90);
  });
});
