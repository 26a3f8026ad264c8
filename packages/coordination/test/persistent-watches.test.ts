import { AddWatchMode, WatcherType, type WatchEventType } from '@bellwether/protocol';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { WatchTable, type Watcher } from '../src/watch-table.ts';
import { command, op, RecordingWatcher, takeSnapshot, World } from './world.ts';

const { persistent, persistentRecursive } = AddWatchMode;

describe('a persistent watch', () => {
  it('fires for every change at its path', () => {
    const world = new World();
    const watcher = new RecordingWatcher();
    world.coordinator.addWatch(persistent, '/a', watcher);
    world.create('/a');
    world.setData('/a', 'x');
    world.setData('/a', 'y');
    world.create('/a/b');
    world.setData('/a/b', 'z');
    world.delete('/a/b');
    world.delete('/a');
    world.create('/a');
    expect(watcher.events).toEqual([
      'created /a',
      'dataChanged /a',
      'dataChanged /a',
      'childrenChanged /a',
      'childrenChanged /a',
      'deleted /a',
      'created /a',
    ]);
  });

  it('and a one-shot watch on the same path deliver an event once', () => {
    const world = new World();
    world.create('/a');
    const watcher = new RecordingWatcher();
    world.coordinator.addWatch(persistent, '/a', watcher);
    world.coordinator.getData('/a', [], watcher);
    world.coordinator.getChildren('/a', [], watcher);
    expect(world.coordinator.watches.watchCount).toBe(2);
    world.delete('/a');
    expect(watcher.events).toEqual(['deleted /a']);
    expect(world.coordinator.watches.has(WatcherType.data, '/a', watcher)).toBe(false);
    expect(world.coordinator.watches.has(WatcherType.persistent, '/a', watcher)).toBe(true);
  });
});

describe('a persistent recursive watch', () => {
  it('fires for every change at and below its path, except childrenChanged', () => {
    const world = new World();
    world.create('/a');
    const watcher = new RecordingWatcher();
    world.coordinator.addWatch(persistentRecursive, '/a', watcher);
    world.create('/a/b');
    world.create('/a/b/c');
    world.setData('/a/b/c', 'x');
    world.setData('/a', 'x');
    world.create('/ab');
    world.delete('/a/b/c');
    world.multi(op.delete('/a/b'), op.delete('/a'));
    expect(watcher.events).toEqual([
      'created /a/b',
      'created /a/b/c',
      'dataChanged /a/b/c',
      'dataChanged /a',
      'deleted /a/b/c',
      'deleted /a/b',
      'deleted /a',
    ]);
  });

  it('on the root fires for every change', () => {
    const world = new World();
    const watcher = new RecordingWatcher();
    world.coordinator.addWatch(persistentRecursive, '/', watcher);
    world.create('/a');
    world.setData('/', 'x');
    world.delete('/a');
    expect(watcher.events).toEqual(['created /a', 'dataChanged /', 'deleted /a']);
  });

  it('delivers an event once, however many of its paths match', () => {
    const world = new World();
    world.create('/a');
    const watcher = new RecordingWatcher();
    for (const path of ['/', '/a', '/a/b']) {
      world.coordinator.addWatch(persistentRecursive, path, watcher);
    }
    world.coordinator.exists('/a/b', [], watcher);
    world.create('/a/b');
    expect(watcher.events).toEqual(['created /a/b']);
  });

  it('does not fire for a watcher that cannot read the changed znode', () => {
    const world = new World();
    const ann = { scheme: 'digest', id: 'ann:hash' };
    world.identities = [ann];
    world.create('/a');
    const [reader, other] = [new RecordingWatcher([ann]), new RecordingWatcher()];
    for (const watcher of [reader, other]) {
      world.coordinator.addWatch(persistentRecursive, '/a', watcher);
    }
    world.create('/a/secret', '', 0, [{ perms: 31, ...ann }]);
    expect(reader.events).toEqual(['created /a/secret']);
    expect(other.events).toEqual([]);
  });
});

describe('removing watches', () => {
  it('removes those of one type, and returns whether there was one', () => {
    const world = new World();
    world.create('/a');
    const { watches } = world.coordinator;
    const watcher = new RecordingWatcher();
    world.coordinator.getData('/a', [], watcher);
    world.coordinator.getChildren('/a', [], watcher);
    watches.addPersistent(persistent, '/a', watcher);
    watches.addPersistent(persistentRecursive, '/a', watcher);
    for (const type of [1, 2, 4, 5]) {
      expect(watches.has(type, '/a', watcher)).toBe(true);
      expect(watches.remove(type, '/a', watcher)).toBe(true);
      expect(watches.has(type, '/a', watcher)).toBe(false);
      expect(watches.remove(type, '/a', watcher)).toBe(false);
    }
    expect(watches.isEmpty).toBe(true);
    expect(watches.hasRecursive).toBe(false);
  });

  it('of any type removes them all', () => {
    const world = new World();
    const { watches } = world.coordinator;
    const watcher = new RecordingWatcher();
    expect(watches.remove(WatcherType.any, '/a', watcher)).toBe(false);
    watches.addPersistent(persistent, '/a', watcher);
    watches.addPersistent(persistentRecursive, '/a', watcher);
    expect(watches.has(WatcherType.any, '/a', watcher)).toBe(true);
    expect(watches.remove(WatcherType.any, '/a', watcher)).toBe(true);
    world.create('/a');
    expect(watcher.events).toEqual([]);
  });

  it('keeps those of other watchers and other paths', () => {
    const world = new World();
    const { watches } = world.coordinator;
    const [one, other] = [new RecordingWatcher(), new RecordingWatcher()];
    for (const watcher of [one, other]) {
      watches.addPersistent(persistentRecursive, '/a', watcher);
      watches.addPersistent(persistent, '/b', watcher);
    }
    watches.remove(WatcherType.any, '/a', one);
    watches.removeWatcher(other);
    world.create('/a');
    world.create('/b');
    expect(one.events).toEqual(['created /b']);
    expect(other.events).toEqual([]);
  });

  it('supports five types', () => {
    const { watches } = new World().coordinator;
    for (const type of [0, 6, -1]) {
      expect(watches.has(type, '/a', new RecordingWatcher())).toBeUndefined();
      expect(watches.remove(type, '/a', new RecordingWatcher())).toBeUndefined();
    }
  });
});

describe('setWatches2', () => {
  it('registers persistent watches without reporting missed events', () => {
    const world = new World();
    world.create('/a');
    const watcher = new RecordingWatcher();
    world.coordinator.setWatches(
      {
        relativeZxid: 0,
        dataWatches: [],
        existWatches: [],
        childWatches: ['/a'],
        persistentWatches: ['/a'],
        persistentRecursiveWatches: ['/b'],
      },
      watcher,
    );
    expect(watcher.events).toEqual(['childrenChanged /a']);
    world.setData('/a', 'x');
    world.create('/b');
    world.create('/b/c');
    expect(watcher.events.slice(1)).toEqual(['dataChanged /a', 'created /b', 'created /b/c']);
  });
});

describe('a persistent watch across a restore', () => {
  it('fires for the differences in the new state, and stays registered', () => {
    const [leader, follower] = [new World(), new World()];
    for (const world of [leader, follower]) {
      for (const path of ['/a', '/a/same', '/a/data', '/a/gone', '/b']) world.create(path);
    }
    const watcher = new RecordingWatcher();
    follower.coordinator.addWatch(persistentRecursive, '/a', watcher);
    follower.coordinator.addWatch(persistent, '/b', watcher);
    leader.setData('/a/data', 'x');
    leader.delete('/a/gone');
    leader.create('/a/new');
    leader.create('/b/child');
    leader.create('/elsewhere');
    const chunks = takeSnapshot(leader.coordinator.snapshot());
    follower.coordinator.restoreBegin();
    for (const chunk of chunks) follower.coordinator.restoreChunk(chunk);
    follower.coordinator.restoreEnd(leader.index);
    expect(watcher.events.toSorted()).toEqual([
      'childrenChanged /b',
      'created /a/new',
      'dataChanged /a/data',
      'deleted /a/gone',
    ]);
    watcher.events.length = 0;
    follower.apply(command.createSession());
    follower.setData('/a/same', 'x');
    expect(watcher.events).toEqual(['dataChanged /a/same']);
  });
});

/** A naive reference implementation: a list of (watcher, path, mode). */
class NaiveWatches {
  private all: { who: number; path: string; table: 'data' | 'child'; mode: string }[] = [];

  add(who: number, path: string, table: 'data' | 'child', mode: string): void {
    const isNew = !this.all.some(
      (w) => w.who === who && w.path === path && w.table === table && w.mode === mode,
    );
    if (isNew) this.all.push({ who, path, table, mode });
  }

  remove(who: number, path: string, matches: (table: string, mode: string) => boolean): boolean {
    const count = this.all.length;
    this.all = this.all.filter(
      (w) => !(w.who === who && w.path === path && matches(w.table, w.mode)),
    );
    return this.all.length < count;
  }

  removeWatcher(who: number): void {
    this.all = this.all.filter((w) => w.who !== who);
  }

  fire(type: number, path: string, maySee: (who: number) => boolean): Set<number> {
    const tables = type === 4 ? ['child'] : type === 2 ? ['data', 'child'] : ['data'];
    const isHit = (w: (typeof this.all)[number]): boolean => {
      if (!tables.includes(w.table) || !maySee(w.who)) return false;
      const isBelow = w.path === '/' || path.startsWith(`${w.path}/`);
      return w.path === path || (w.mode === 'recursive' && isBelow);
    };
    const hit = this.all.filter(isHit);
    this.all = this.all.filter((w) => !(hit.includes(w) && w.mode === 'once'));
    return new Set(hit.map((w) => w.who));
  }

  get pairs(): number {
    return new Set(this.all.map((w) => `${w.who} ${w.table} ${w.path}`)).size;
  }
}

const MATCHES: Record<number, (table: string, mode: string) => boolean> = {
  1: (table, mode) => table === 'child' && mode === 'once',
  2: (table, mode) => table === 'data' && mode === 'once',
  3: () => true,
  4: (_, mode) => mode === 'persistent',
  5: (_, mode) => mode === 'recursive',
};

describe('the watch table', () => {
  const who = fc.nat({ max: 3 });
  const path = fc.constantFrom('/', '/a', '/a/b', '/a/b/c', '/ab', '/a/bb', '/x');
  const step = fc.oneof(
    fc.record({ kind: fc.constantFrom('data', 'child', 'persistent', 'recursive'), who, path }),
    fc.record({ kind: fc.constant('remove'), who, path, type: fc.integer({ min: 1, max: 5 }) }),
    fc.record({ kind: fc.constant('gone'), who, path }),
    fc.record({
      kind: fc.constant('fire'),
      who,
      path,
      type: fc.integer({ min: 1, max: 4 }),
      isSecret: fc.boolean(),
    }),
  );

  it('notifies the same watchers and has the same counts as a naive list (property)', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
        const table = new WatchTable();
        const naive = new NaiveWatches();
        const told: number[] = [];
        const watchers: Watcher[] = [0, 1, 2, 3].map((id) => ({
          identities: id === 0 ? [] : [{ scheme: 'digest', id: String(id) }],
          onWatchEvent: () => told.push(id),
        }));
        for (const each of steps) {
          const watcher = watchers[each.who]!;
          const type = 'type' in each ? each.type : 0;
          if (each.kind === 'data' || each.kind === 'child') {
            table.add(each.kind, each.path, watcher);
            naive.add(each.who, each.path, each.kind, 'once');
          } else if (each.kind === 'persistent') {
            table.addPersistent(persistent, each.path, watcher);
            naive.add(each.who, each.path, 'data', 'persistent');
            naive.add(each.who, each.path, 'child', 'persistent');
          } else if (each.kind === 'recursive') {
            table.addPersistent(persistentRecursive, each.path, watcher);
            naive.add(each.who, each.path, 'data', 'recursive');
          } else if (each.kind === 'remove') {
            const expected = naive.remove(each.who, each.path, MATCHES[type]!);
            expect(table.has(type, each.path, watcher)).toBe(expected);
            expect(table.remove(type, each.path, watcher)).toBe(expected);
          } else if (each.kind === 'gone') {
            table.removeWatcher(watcher);
            naive.removeWatcher(each.who);
          } else {
            told.length = 0;
            const isSecret = 'isSecret' in each && each.isSecret;
            table.fire(type as WatchEventType, each.path, isSecret ? FOR_THE_FIRST : OPEN, 1);
            const recipients = naive.fire(type, each.path, (id) => !isSecret || id === 1);
            expect(new Set(told)).toEqual(recipients);
            expect(told.length).toBe(new Set(told).size);
          }
          expect(table.watchCount).toBe(naive.pairs);
        }
        for (const watcher of watchers) table.removeWatcher(watcher);
        expect(table.isEmpty).toBe(true);
        expect(table.watchCount).toBe(0);
        expect(table.hasRecursive).toBe(false);
      }),
      { numRuns: 500 },
    );
  });
});

const OPEN = {
  id: 0,
  acls: [{ perms: 31, scheme: 'world', id: 'anyone' }],
  worldPerms: 31,
  hash: 0,
};
/** Only watcher 1 may read. */
const FOR_THE_FIRST = {
  id: 1,
  acls: [{ perms: 31, scheme: 'digest', id: '1' }],
  worldPerms: 0,
  hash: 0,
};
