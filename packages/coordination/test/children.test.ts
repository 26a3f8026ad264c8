import { JuteReader } from '@bellwether/protocol';
import { describe, expect, it } from 'vitest';
import { Coordinator } from '../src/coordinator.ts';
import type { ChildList } from '../src/store/child-lists.ts';
import type { ZnodeView } from '../src/znode.ts';
import { op, World } from './world.ts';

const ODD_NAMES = ['zz', 'größe', 'a', 'x'.repeat(465), 'y'.repeat(466), 'm'];
const namesOf = (list: ChildList): string[] =>
  Array.from({ length: list.length }, (_, at) => list.nameAt(at));

function worldWith(names: readonly string[]): World {
  const world = new World();
  world.multi(op.create('/p'), ...names.map((name) => op.create(`/p/${name}`)));
  return world;
}

describe('the children of a znode', () => {
  it('stay in a returned list while they are deleted and their rows are reused', () => {
    const world = worldWith(ODD_NAMES);
    const list = world.at('/p').listChildren();
    const shared = world.at('/p').listChildren();
    expect(shared).toBe(list);
    shared.release();
    world.multi(...ODD_NAMES.map((name) => op.delete(`/p/${name}`)));
    world.multi(op.create('/p/b'), op.create('/p/c'), op.create('/q'));
    const later = world.at('/p').listChildren();
    world.multi(op.delete('/p/b'), op.delete('/p/c'), op.delete('/p'));
    expect(namesOf(list)).toEqual(ODD_NAMES);
    expect(namesOf(later)).toEqual(['b', 'c']);
  });

  it('are encoded as jute, unless that needs strings or is too long', () => {
    for (const names of [[], ['a', 'bcde', 'fghijklmn']]) {
      const reader = new JuteReader(worldWith(names).at('/p').encodedChildNames());
      expect([reader.readStrings(), reader.remaining]).toEqual([names, 0]);
    }
    const many = Array.from({ length: 400 }, (_, at) => String(at).padEnd(400, 'x'));
    for (const names of [ODD_NAMES, many]) {
      expect(worldWith(names).at('/p').encodedChildNames()).toBeUndefined();
    }
  });

  it('are included in a snapshot, wherever its traversal is when they are deleted', () => {
    for (let taken = 0; taken < 20; taken++) {
      const world = worldWith(ODD_NAMES);
      const digest = world.coordinator.digest();
      const snapshot = world.coordinator.snapshot(120);
      const copy = new Coordinator();
      copy.restoreBegin();
      for (let at = 0; at < taken; at++) copy.restoreChunk(snapshot.next().value);
      const deletes = ODD_NAMES.map((name) => op.delete(`/p/${name}`));
      world.multi(op.create('/p/new'), ...deletes, op.check('/none', 0));
      world.multi(...deletes, op.delete('/p'));
      world.multi(op.create('/q'), op.create('/q/r'));
      for (const chunk of { [Symbol.iterator]: () => snapshot }) copy.restoreChunk(chunk);
      copy.restoreEnd(2);
      expect(copy.digest()).toBe(digest);
      expect((copy.getChildren('/p', [], undefined) as ZnodeView).childNames()).toEqual(ODD_NAMES);
    }
  });
});
