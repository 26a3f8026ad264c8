import { CreateMode, READ_ACL, OPEN_ACL } from '@bellwether/protocol';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { FrozenState } from '../src/frozen-state.ts';
import type { StoredZnode } from '../src/stored-znode.ts';
import { freeze } from '../src/whole-state.ts';
import { command, op, restored, takeSnapshot, World } from './world.ts';

const paths = fc
  .array(fc.constantFrom('/a', '/b', '/c'), { minLength: 1, maxLength: 3 })
  .map((names) => names.join(''));
const changes = fc.array(fc.tuple(fc.nat(9), paths), { minLength: 40, maxLength: 80 });

function change(world: World, [kind, path]: readonly [number, string]): void {
  if (kind < 3) world.create(path, `${world.index}`);
  else if (kind === 3) world.create(path, '', CreateMode.ephemeral);
  else if (kind === 4) world.setData(path, `${world.index}`);
  else if (kind === 5) world.delete(path);
  else if (kind === 6) world.setAcl(path, [...READ_ACL, ...OPEN_ACL]);
  else if (kind === 7) world.multi(op.delete(path), op.create(path), op.check('/none', 0));
  else if (kind === 8) world.multi(op.delete(path), op.create(path));
  else {
    world.apply(command.close(world.sessionId));
    world.sessionId = world.openSession();
  }
}

describe('a frozen state', () => {
  it('stays unchanged, parents first, while the tree changes and a snapshot is taken', async () => {
    const property = fc.property(changes, changes, (before, meanwhile) => {
      const world = new World();
      for (const each of before) change(world, each);
      const { coordinator, index } = world;
      const [count, digest] = [coordinator.znodeCount, coordinator.digest()];
      const frozen = freeze(coordinator);
      const snapshot = coordinator.snapshot(100);
      const read = (between: () => void): Map<string, string> => {
        const seen = new Map<string, string>();
        for (const znode of frozen.znodes({} as StoredZnode)) {
          const parent = znode.path.replace(/\/[^/]*$/, '') || '/';
          expect(seen.has(parent)).toBe(znode.path !== '/');
          expect(frozen.aclLists).toContain(znode.acls);
          seen.set(znode.path, JSON.stringify(znode));
          between();
        }
        return seen;
      };
      const atOnce = read(() => undefined);
      expect(atOnce.size).toBe(count);
      const left = [...meanwhile];
      const changeSome = (): void => left.splice(0, 4).forEach((each) => change(world, each));
      expect(read(changeSome)).toEqual(atOnce);
      expect(read(changeSome)).toEqual(atOnce);
      expect(restored(takeSnapshot(snapshot), index).digest()).toBe(digest);
    });
    await fc.assert(property, { seed: 1, numRuns: 50 });
  });

  it('is independent of another that begins later, or is released earlier', async () => {
    const contentsOf = (state: FrozenState): string[] =>
      Array.from(state.znodes({} as StoredZnode), (znode) => JSON.stringify(znode));
    const property = fc.property(changes, changes, changes, fc.nat(1), (a, b, c, released) => {
      const world = new World();
      const states = [a, b].map((before) => {
        for (const each of before) change(world, each);
        const state = freeze(world.coordinator);
        return { state, contents: contentsOf(state) };
      });
      for (const each of c) change(world, each);
      for (const { state, contents } of states) expect(contentsOf(state)).toEqual(contents);
      states.splice(released, 1)[0]!.state.release();
      for (const each of a) change(world, each);
      expect(contentsOf(states[0]!.state)).toEqual(states[0]!.contents);
    });
    await fc.assert(property, { seed: 1, numRuns: 50 });
  });
});
