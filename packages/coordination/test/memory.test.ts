import * as fc from 'fast-check';
import { OPEN_ACL } from '@bellwether/protocol';
import { describe, expect, it } from 'vitest';
import { DATA_PAGE_BYTES } from '../src/limits.ts';
import { DataStore, NO_DATA, type DataPlace } from '../src/store/data-store.ts';
import { NO_SLOT, Slab } from '../src/store/slab.ts';
import { ZnodeStore } from '../src/store/znode-store.ts';
import type { Znode } from '../src/znode.ts';
import { op, restored, takeSnapshot, World } from './world.ts';

const nowhere = (): DataPlace => ({ dataCode: NO_DATA, dataSlot: NO_SLOT });
const hex = (bytes: Uint8Array | null): string | null =>
  bytes && Buffer.from(bytes).toString('hex');

function bytesOf(world: World): number {
  const { rows, annexes, data } = (world.at('/') as Znode).store;
  return rows.bytes + annexes.bytes + data.slab.bytes;
}

describe('a slab', () => {
  it.each([8, 104, 512])('fills pages with slots of %i bytes, and frees them', (bytes) => {
    const slab = new Slab();
    const slots = Array.from({ length: 300_000 / bytes }, () => slab.take(bytes));
    expect(slab.bytes).toBeLessThan(300_000 + DATA_PAGE_BYTES);
    const found: number[] = [];
    for (let at = slab.after(NO_SLOT); at !== NO_SLOT; at = slab.after(at)) found.push(at);
    expect(found.join()).toBe(slots.join());
    slab.free(slots[5]!);
    expect(slab.take(bytes - 1)).toBe(slots[5]);
    for (const slot of slots) slab.free(slot);
    expect(slab.bytes).toBeLessThanOrEqual(DATA_PAGE_BYTES);
  });
});

describe('the data of znodes', () => {
  it.each([100, 700])('is a copy of %i bytes, even if given a Buffer', (length) => {
    const buffer = Buffer.alloc(length + 1, 7).subarray(1);
    const [store, place] = [new DataStore(), nowhere()];
    store.put(place, buffer);
    buffer.fill(8);
    expect(hex(store.at(place))).toBe('07'.repeat(length));
    // The digest reads it as 32-bit words.
    expect(store.at(place)!.byteOffset % 4).toBe(0);
  });

  it('never overlaps, whatever is replaced (property)', async () => {
    const length = fc.oneof(fc.constantFrom(null, 0, 1, 7, 8, 9, 511, 512, 513, 2000), fc.nat(600));
    const steps = fc.array(fc.tuple(fc.nat(11), length), { maxLength: 100, size: 'max' });
    const property = fc.property(steps, (all) => {
      const store = new DataStore();
      const places = Array.from({ length: 12 }, nowhere);
      const expected = places.map((): string | null => null);
      for (const [fill, [which, bytes]] of all.entries()) {
        const data = bytes === null ? null : new Uint8Array(bytes).fill(fill);
        store.replace(places[which]!, data);
        expected[which] = hex(data);
        expect(places.map((place) => hex(store.at(place)))).toEqual(expected);
        expect(store.lengthAt(places[which]!)).toBe(bytes ?? 0);
      }
    });
    await fc.assert(property, { numRuns: 30, seed: 1 });
  });
});

describe('the path index', () => {
  it('agrees with a Map while it grows and shrinks', () => {
    const store = new ZnodeStore();
    const model = new Map<string, number>();
    // U+0161 has the low byte of "a"; the longest path in a row has 468 characters.
    const stems = ['/a', '/š', '/'.padEnd(466, 'x')];
    const paths = Array.from({ length: 1_500 }, (_, at) => `${stems[at % 3]}${Math.floor(at / 3)}`);
    for (const keptOfHundred of [100, 50, 2, 80, 0]) {
      for (const [at, path] of paths.entries()) {
        const isKept = (at * 37 + keptOfHundred) % 100 < keptOfHundred;
        const there = store.get(path);
        if (isKept && there === undefined) {
          const znode = store.make(store.key.of(path), store.acls.reuse(store.acls.open), 1, 1);
          store.list(znode);
          model.set(path, znode.id);
        } else if (!isKept && there !== undefined) {
          store.unlist(there);
          store.release(there);
          model.delete(path);
        }
      }
      expect(paths.filter((path) => store.get(path)?.id !== model.get(path))).toEqual([]);
      expect([...store.values()].map(({ path }) => path).sort()).toEqual([...model.keys()].sort());
    }
  });
});

describe('the annex of a znode', () => {
  const steps = {
    data: (world: World) => world.setData('/a', 'new'),
    child: (world: World) => world.create('/a/n', '', 2),
    acl: (world: World) => world.setAcl('/a', OPEN_ACL),
    undone: (world: World) =>
      world.multi(op.setData('/a', 'x'), op.create('/a/b'), op.check('/none', 0)),
  };

  it('preserves the Stat while it grows, in any order (property)', async () => {
    const step = fc.constantFrom('data', 'child', 'acl', 'undone');
    const property = fc.property(fc.array(step, { maxLength: 5 }), (names) => {
      const world = new World();
      world.create('/a');
      const stat = { mzxid: world.index, pzxid: world.index, version: 0, cversion: 0, aversion: 0 };
      for (const name of names) {
        steps[name](world);
        if (name === 'data') [stat.mzxid, stat.version] = [world.index, stat.version + 1];
        if (name === 'child') [stat.pzxid, stat.cversion] = [world.index, stat.cversion + 1];
        if (name === 'acl') stat.aversion += 1;
      }
      const copy = restored(takeSnapshot(world.coordinator.snapshot()), world.index);
      const expected = { ...stat, mtime: World.timeOf(stat.mzxid), numChildren: stat.cversion };
      for (const znode of [world.at('/a'), copy.exists('/a', [], undefined)] as Znode[]) {
        expect(znode).toMatchObject(expected);
        expect(znode.copyStat()).toMatchObject(expected);
      }
    });
    await fc.assert(property, { numRuns: 100, seed: 1 });
  });

  it('is freed when it grows and when its znode is deleted', () => {
    const world = new World();
    for (let i = 0; i < 600; i++) {
      world.create('/a');
      steps.data(world);
      if (i % 2 === 0) steps.acl(world);
      world.delete('/a');
    }
    expect(bytesOf(world)).toBeLessThan(4096);
  });
});

describe('the pages of a tree', () => {
  it('are small while it is empty', () => {
    expect(bytesOf(new World())).toBeLessThan(4096);
  });

  it('reclaim what a multi does not need, whether or not it succeeds', () => {
    const world = new World();
    const data = 'x'.repeat(500);
    world.create('/first', data);
    const changes = [op.setData('/first', `${data}y`), op.setData('/first', data)];
    const passing = [
      op.create('/a'),
      op.create('/a/b'),
      op.setData('/a', data),
      op.delete('/a/b'),
      op.delete('/a'),
    ];
    for (let i = 0; i < 300; i++) {
      world.multi(...changes, ...passing, op.check('/none', 0));
      world.multi(...changes, ...passing);
    }
    expect(bytesOf(world)).toBeLessThan(8192);
    expect(world.dataAt('/first')).toBe(data);
  });
});
