import { AddWatchMode, OPEN_ACL, WatcherType } from '@bellwether/protocol';
import { describe, expect, it } from 'vitest';
import { command, RecordingWatcher, restored, takeSnapshot, World } from './world.ts';

const digest = { scheme: 'digest', id: 'ann:hash' };

describe('a watch', () => {
  it('set by getData fires once, on the next data change', () => {
    const world = new World();
    const watcher = new RecordingWatcher();
    world.create('/a');
    world.coordinator.getData('/a', [], watcher);
    world.create('/a/child');
    world.setData('/a', 'x');
    world.setData('/a', 'y');
    expect(watcher.events).toEqual(['dataChanged /a']);
    expect(watcher.zxids).toEqual([4]);
  });

  it('set by exists fires when the znode is created', () => {
    const world = new World();
    const watcher = new RecordingWatcher();
    world.coordinator.exists('/a', [], watcher);
    world.create('/a');
    world.setData('/a', 'x');
    expect(watcher.events).toEqual(['created /a']);
  });

  it('is not set by getData on a missing znode', () => {
    const world = new World();
    const watcher = new RecordingWatcher();
    world.coordinator.getData('/a', [], watcher);
    world.coordinator.getChildren('/a', [], watcher);
    world.create('/a');
    expect(watcher.events).toEqual([]);
    expect(world.coordinator.watches.isEmpty).toBe(true);
  });

  it('set by getChildren fires when children are added or removed, not on data changes', () => {
    const world = new World();
    const watcher = new RecordingWatcher();
    world.create('/a');
    world.coordinator.getChildren('/a', [], watcher);
    world.setData('/a', 'x');
    world.create('/a/b');
    world.coordinator.getChildren('/a', [], watcher);
    world.delete('/a/b');
    expect(watcher.events).toEqual(['childrenChanged /a', 'childrenChanged /a']);
  });

  it('on the root fires for its children', () => {
    const world = new World();
    const watcher = new RecordingWatcher();
    world.coordinator.getChildren('/', [], watcher);
    world.create('/a');
    expect(watcher.events).toEqual(['childrenChanged /']);
  });

  it('on the root via the empty path never fires', () => {
    const world = new World();
    const watcher = new RecordingWatcher();
    world.coordinator.getChildren('', [], watcher);
    world.coordinator.getData('', [], watcher);
    world.coordinator.setWatches(
      { relativeZxid: 9, dataWatches: [''], existWatches: [], childWatches: [''] },
      watcher,
    );
    world.create('/a');
    world.setData('/', 'x');
    expect(watcher.events).toEqual([]);
    expect(world.coordinator.watches.countOf(watcher)).toBe(2);
  });

  it("reports a deletion once to a watcher of both kinds, before the parent's event", () => {
    const world = new World();
    const [both, child] = [new RecordingWatcher(), new RecordingWatcher()];
    world.create('/a');
    world.coordinator.getData('/a', [], both);
    world.coordinator.exists('/a', [], both);
    world.coordinator.getChildren('/a', [], both);
    world.coordinator.getChildren('/', [], both);
    world.coordinator.getChildren('/a', [], child);
    world.delete('/a');
    expect(both.events).toEqual(['deleted /a', 'childrenChanged /']);
    expect(child.events).toEqual(['deleted /a']);
    expect(world.coordinator.watches.isEmpty).toBe(true);
  });

  it('notifies every watcher in registration order', () => {
    const world = new World();
    world.create('/a');
    const order: number[] = [];
    for (const id of [1, 2, 3]) {
      const watcher = { identities: [], onWatchEvent: () => order.push(id) };
      world.coordinator.getData('/a', [], watcher);
      world.coordinator.getData('/a', [], watcher);
    }
    world.setData('/a', 'x');
    expect(order).toEqual([1, 2, 3]);
  });

  it('is not fired by a failed operation', () => {
    const world = new World();
    const watcher = new RecordingWatcher();
    world.create('/a');
    world.coordinator.getData('/a', [], watcher);
    world.setData('/a', 'x', 7);
    world.delete('/a', 7);
    expect(watcher.events).toEqual([]);
  });

  it('does not fire for a watcher that cannot read the znode', () => {
    const world = new World();
    world.identities = [digest];
    const [ann, other] = [new RecordingWatcher([digest]), new RecordingWatcher()];
    world.coordinator.exists('/a', [], ann);
    world.coordinator.exists('/a', [], other);
    world.create('/a', '', 0, [{ perms: 31, ...digest }]);
    expect(ann.events).toEqual(['created /a']);
    expect(other.events).toEqual([]);
  });

  it('stays registered for a watcher without read permission, since removal would leak the event', () => {
    const world = new World();
    world.identities = [digest];
    const other = new RecordingWatcher();
    const { watches } = world.coordinator;
    world.coordinator.exists('/a', [], other);
    world.create('/a', '', 0, [{ perms: 31, ...digest }]);
    world.delete('/a');
    expect(watches.has(WatcherType.data, '/a', other)).toBe(true);
    world.create('/a');
    expect(other.events).toEqual(['created /a']);
    expect(watches.has(WatcherType.data, '/a', other)).toBe(false);
  });

  it('is removed with its connection, without affecting other watchers', () => {
    const world = new World();
    const [gone, stays] = [new RecordingWatcher(), new RecordingWatcher()];
    for (const path of ['/a', '/b', '/c']) world.create(path);
    for (const path of ['/a', '/b', '/c']) {
      world.coordinator.getData(path, [], gone);
      world.coordinator.getChildren(path, [], gone);
    }
    world.coordinator.getData('/b', [], stays);
    expect(world.coordinator.watches.countOf(gone)).toBe(6);
    world.coordinator.watches.removeWatcher(gone);
    expect(world.coordinator.watches.countOf(gone)).toBe(0);
    expect(world.coordinator.watches.pathCount).toBe(1);
    world.setData('/a', 'x');
    world.setData('/b', 'x');
    expect(gone.events).toEqual([]);
    expect(stays.events).toEqual(['dataChanged /b']);
  });

  it('leaves nothing behind after all watchers of a path are removed', () => {
    const world = new World();
    const watchers = [new RecordingWatcher(), new RecordingWatcher(), new RecordingWatcher()];
    for (const watcher of watchers) world.coordinator.getData('/', [], watcher);
    for (const watcher of watchers) world.coordinator.watches.removeWatcher(watcher);
    expect(world.coordinator.watches.isEmpty).toBe(true);
  });

  it('is found by kind', () => {
    const world = new World();
    const watcher = new RecordingWatcher();
    world.coordinator.getChildren('/', [], watcher);
    expect(world.coordinator.watches.has(WatcherType.children, '/', watcher)).toBe(true);
    expect(world.coordinator.watches.has(WatcherType.data, '/', watcher)).toBe(false);
  });
});

describe('setWatches', () => {
  function reconnect(relativeZxid: number, world: World): RecordingWatcher {
    const watcher = new RecordingWatcher();
    const paths = ['/same', '/data', '/children', '/gone'];
    world.coordinator.setWatches(
      { relativeZxid, dataWatches: paths, existWatches: ['/same', '/new'], childWatches: paths },
      watcher,
    );
    return watcher;
  }

  it('reports missed events and registers the remaining watches', () => {
    const world = new World();
    // The last change that the client has seen is the creation of /same itself.
    for (const path of ['/data', '/children', '/gone', '/same']) world.create(path);
    const seen = world.index;
    world.setData('/data', 'x');
    world.create('/children/c');
    world.delete('/gone');
    const watcher = reconnect(seen, world);
    expect(watcher.events).toEqual([
      'dataChanged /data',
      'deleted /gone',
      'created /same',
      'childrenChanged /children',
      'deleted /gone',
    ]);
    expect(new Set(watcher.zxids)).toEqual(new Set([-1]));
    watcher.events.length = 0;
    world.setData('/same', 'x');
    world.setData('/children', 'x');
    world.create('/new');
    world.create('/same/c');
    world.create('/data/c');
    expect(watcher.events).toEqual([
      'dataChanged /same',
      'dataChanged /children',
      'created /new',
      'childrenChanged /same',
      'childrenChanged /data',
    ]);
  });
});

describe('setWatches without read permission', () => {
  it('reveals no creation or change, not even through the watches it registers', () => {
    const world = new World();
    world.identities = [digest];
    const secret = [{ perms: 31, ...digest }];
    for (const path of ['/old', '/new']) world.create(path, '', 0, secret);
    const seen = world.index;
    world.setData('/new', 'x');
    world.create('/new/child', '', 0, secret);
    const paths = ['/old', '/new'];
    const ask = (watcher: RecordingWatcher): void => {
      const request = { dataWatches: paths, existWatches: ['/new/child'], childWatches: paths };
      world.coordinator.setWatches({ relativeZxid: seen, ...request }, watcher);
    };
    const [ann, other] = [new RecordingWatcher([digest]), new RecordingWatcher()];
    ask(ann);
    ask(other);
    expect(ann.events).toEqual(['dataChanged /new', 'created /new/child', 'childrenChanged /new']);
    expect(other.events).toEqual([]);
    const { watches } = world.coordinator;
    for (const path of paths) {
      expect(watches.has(WatcherType.data, path, other)).toBe(true);
      expect(watches.has(WatcherType.children, path, other)).toBe(true);
    }
    expect(watches.has(WatcherType.data, '/new/child', other)).toBe(true);
  });

  it('reports a missing znode, as exists does', () => {
    const watcher = new RecordingWatcher();
    const request = { dataWatches: ['/gone'], existWatches: [], childWatches: [] };
    new World().coordinator.setWatches({ relativeZxid: 0, ...request }, watcher);
    expect(watcher.events).toEqual(['deleted /gone']);
  });
});

describe('watches across a restore', () => {
  function restore(follower: World, { coordinator, index }: World): void {
    const chunks = takeSnapshot(coordinator.snapshot());
    follower.coordinator.restoreBegin();
    for (const chunk of chunks) follower.coordinator.restoreChunk(chunk);
    follower.coordinator.restoreEnd(index);
  }

  it('fire for the differences in the new state', () => {
    const [leader, follower] = [new World(), new World()];
    for (const world of [leader, follower]) {
      for (const path of ['/same', '/data', '/kids', '/gone', '/again']) world.create(path);
    }
    const watcher = new RecordingWatcher();
    for (const path of ['/same', '/data', '/kids', '/gone', '/again', '/new', '/never']) {
      follower.coordinator.exists(path, [], watcher);
      follower.coordinator.getChildren(path, [], watcher);
    }
    leader.setData('/data', 'x');
    leader.create('/kids/k');
    leader.delete('/gone');
    leader.delete('/again');
    leader.create('/again');
    leader.create('/new');
    restore(follower, leader);
    expect(watcher.events.toSorted()).toEqual([
      'childrenChanged /kids',
      'created /new',
      'dataChanged /data',
      'deleted /again',
      'deleted /gone',
    ]);
    expect(follower.coordinator.digest()).toBe(leader.coordinator.digest());
    watcher.events.length = 0;
    follower.apply(command.request(1, 1, new Uint8Array(0)));
    follower.create('/never', '', 0, OPEN_ACL);
    follower.setData('/same', 'x');
    expect(watcher.events).toEqual(['created /never', 'dataChanged /same']);
  });

  it('do not fire for znodes that the watcher cannot read', () => {
    const [leader, follower] = [new World(), new World()];
    const secret = [{ perms: 31, ...digest }];
    for (const world of [leader, follower]) {
      world.identities = [digest];
      for (const path of ['/gone', '/changed', '/opened']) world.create(path, '', 0, secret);
    }
    const [ann, other] = [new RecordingWatcher([digest]), new RecordingWatcher()];
    for (const watcher of [ann, other]) {
      follower.coordinator.addWatch(AddWatchMode.persistentRecursive, '/', watcher);
      follower.coordinator.exists('/gone', watcher.identities, watcher);
    }
    leader.delete('/gone');
    leader.setData('/changed', 'x');
    leader.create('/new', '', 0, secret);
    leader.delete('/opened');
    leader.create('/opened');
    restore(follower, leader);
    expect(other.events).toEqual(['created /opened']);
    expect(ann.events.toSorted()).toEqual([
      'created /new',
      'created /opened',
      'dataChanged /changed',
      'deleted /gone',
      'deleted /opened',
    ]);
  });

  it('are empty in a new coordinator', () => {
    const world = new World();
    const copy = restored(takeSnapshot(world.coordinator.snapshot()), world.index);
    expect(copy.watches.isEmpty).toBe(true);
  });
});

describe('a watch report', () => {
  it('lists each watcher once, with its one-shot and persistent watches', () => {
    const world = new World();
    const [one, other] = [new RecordingWatcher(), new RecordingWatcher()];
    world.create('/a');
    world.coordinator.getData('/a', [], one);
    world.coordinator.getChildren('/a', [], one);
    world.coordinator.exists('/b', [], one);
    world.coordinator.getChildren('/', [], other);
    const { watches } = world.coordinator;
    expect(watches.watchCount).toBe(4);
    expect([...watches.watchers()]).toEqual([one, other]);
    expect([...watches.pathsOf(one)]).toEqual(['/a', '/b']);
    expect([...watches.pathsOf(other)]).toEqual(['/']);
    watches.removeWatcher(one);
    expect(watches.watchCount).toBe(1);
    expect([...watches.pathsOf(one)]).toEqual([]);
  });
});
