import { ErrorCode, OpCode, ownerOfTtl, TTL_MS_MAX, ttlOf } from '@bellwether/protocol';
import { describe, expect, it } from 'vitest';
import { CONTAINER, ownerWordsOf, PERSISTENT } from '../src/znode-kind.ts';
import {
  body,
  op,
  RecordingWatcher,
  restored,
  statOf,
  takeSnapshot,
  utf8,
  World,
} from './world.ts';

const { ok, badArguments, badVersion, noNode, notEmpty } = ErrorCode;

function due(world: World, timeMs = World.timeOf(world.index), neverUsedMsMax = 0): string[] {
  return world.coordinator.scanExpirable().next(1000, timeMs, neverUsedMsMax);
}

describe('a container', () => {
  it('has no owner visible to clients, and can have children', () => {
    const world = new World();
    expect(world.createContainer('/c')).toMatchObject({ kind: 'created', path: '/c' });
    expect(world.kindAt('/c')).toBe(CONTAINER);
    const { ephemeralOwner, ephemeralOwnerHigh, ephemeralOwnerLow } = world.at('/c');
    expect([ephemeralOwner, ephemeralOwnerHigh, ephemeralOwnerLow]).toEqual([0, 0, 0]);
    expect(world.create('/c/child').code).toBe(ok);
    expect(world.coordinator.ephemeralsOf(1)).toEqual([]);
  });

  it('expires when its last child is deleted, but not before it has had one', () => {
    const world = new World();
    world.createContainer('/c');
    expect(due(world)).toEqual([]);
    expect(world.deleteExpired('/c')).toBe(badVersion);
    world.create('/c/child');
    expect(due(world)).toEqual([]);
    expect(world.deleteExpired('/c')).toBe(notEmpty);
    world.delete('/c/child');
    expect(due(world)).toEqual(['/c']);
    expect(world.deleteExpired('/c')).toBe(ok);
    expect(world.has('/c')).toBe(false);
    expect(world.deleteExpired('/c')).toBe(noNode);
    expect(due(world)).toEqual([]);
  });

  it('that was never used expires only after a delay, if one is configured', () => {
    const world = new World();
    world.createContainer('/c');
    const { ctime } = world.at('/c');
    expect(due(world, ctime + 1_000_000)).toEqual([]);
    expect(due(world, ctime + 500, 500)).toEqual([]);
    expect(due(world, ctime + 501, 500)).toEqual(['/c']);
    expect(world.deleteExpired('/c', ctime + 500, 500)).toBe(badVersion);
    expect(world.deleteExpired('/c', ctime + 501, 500)).toBe(ok);
  });

  it('is kept if it was recreated after the scan', () => {
    const world = new World();
    world.createContainer('/c');
    world.create('/c/child');
    world.delete('/c/child');
    expect(due(world)).toEqual(['/c']);
    world.delete('/c');
    world.createContainer('/c');
    expect(world.deleteExpired('/c')).toBe(badVersion);
  });

  it('can be sequential, and is a container regardless of its mode, as in ZooKeeper', () => {
    const world = new World();
    expect(world.createContainer('/s', 2)).toMatchObject({ path: '/s0000000000' });
    world.createContainer('/e', 1);
    for (const path of ['/s0000000000', '/e']) {
      expect(world.kindAt(path)).toBe(CONTAINER);
    }
    expect(world.createContainer('/t', 5).code).toBe(badArguments);
    expect(world.createContainer('/t', 9).code).toBe(badArguments);
  });

  it('is not created when another operation uses its mode', () => {
    const world = new World();
    world.create('/c', '', 4);
    expect(world.kindAt('/c')).toBe(PERSISTENT);
  });

  it('notifies its watchers when it is deleted', () => {
    const world = new World();
    world.createContainer('/c');
    world.create('/c/child');
    world.delete('/c/child');
    const watcher = new RecordingWatcher();
    world.coordinator.exists('/c', [], watcher);
    world.coordinator.getChildren('/', [], watcher);
    world.deleteExpired('/c');
    expect(watcher.events).toEqual(['deleted /c', 'childrenChanged /']);
  });
});

describe('a TTL node', () => {
  it('stores its TTL exactly, and hides it from clients', () => {
    const world = new World();
    world.createTtl('/t', TTL_MS_MAX);
    expect(ownerWordsOf(world.kindAt('/t'))).toEqual(ownerOfTtl(TTL_MS_MAX));
    world.createTtl('/s', 1, 6);
    expect(ownerWordsOf(world.kindAt('/s0000000001'))).toEqual({
      ephemeralOwnerHigh: 0xff00_0000 | 0,
      ephemeralOwnerLow: 1,
    });
    const { ephemeralOwner, ephemeralOwnerHigh, ephemeralOwnerLow } = world.at('/s0000000001');
    expect([ephemeralOwner, ephemeralOwnerHigh, ephemeralOwnerLow]).toEqual([0, 0, 0]);
  });

  it('expires after having no change and no children for longer than its TTL', () => {
    const world = new World();
    world.createTtl('/t', 100);
    const bornMs = world.at('/t').mtime;
    expect(due(world, bornMs + 100)).toEqual([]);
    expect(due(world, bornMs + 101)).toEqual(['/t']);
    expect(world.deleteExpired('/t', bornMs + 100)).toBe(badVersion);
    world.setData('/t', 'x');
    const changedMs = world.at('/t').mtime;
    expect(world.deleteExpired('/t', bornMs + 101)).toBe(badVersion);
    world.create('/t/child');
    expect(due(world, changedMs + 1_000)).toEqual([]);
    expect(world.deleteExpired('/t', changedMs + 1_000)).toBe(notEmpty);
    world.delete('/t/child');
    expect(world.deleteExpired('/t', changedMs + 101)).toBe(ok);
  });

  it('requires a valid TTL and its own operation', () => {
    const world = new World();
    for (const ttlMs of [0, -1, -7, TTL_MS_MAX + 1]) {
      expect(world.createTtl('/t', ttlMs).code).toBe(badArguments);
    }
    for (const flags of [0, 1, 2, 3, 4]) {
      expect(world.createTtl('/t', 100, flags).code).toBe(badArguments);
      expect(world.createTtl('/t', -1, flags).code).toBe(badArguments);
    }
    expect(world.create('/t', '', 5).code).toBe(badArguments);
    expect(world.has('/t')).toBe(false);
  });
});

describe('a persistent znode', () => {
  it('is never removed like a container', () => {
    const world = new World();
    world.create('/p');
    world.create('/e', '', 1);
    world.create('/p/c');
    world.delete('/p/c');
    for (const path of ['/p', '/e', '/', '/zookeeper', '/zookeeper/quota', '']) {
      const code = world.deleteExpired(path, Number.MAX_SAFE_INTEGER, 1);
      expect(code === badVersion || code === notEmpty).toBe(true);
    }
    expect(world.has('/p')).toBe(true);
    expect(world.has('/e')).toBe(true);
  });
});

describe('a multi', () => {
  it('creates containers and TTL nodes, and replies like create2', () => {
    const world = new World();
    const outcome = world.multi(op.createContainer('/c'), op.createTtl('/t', 50), op.create('/p'));
    expect(outcome).toMatchObject({
      results: [
        { opCode: OpCode.create2, path: '/c', stat: { ephemeralOwner: 0 } },
        { opCode: OpCode.create2, path: '/t', stat: { ephemeralOwner: 0 } },
        { opCode: OpCode.create, path: '/p' },
      ],
    });
    expect(world.kindAt('/c')).toBe(CONTAINER);
    expect(ttlOf(ownerWordsOf(world.kindAt('/t')))).toBe(50);
  });

  it('creates the kind that the mode specifies', () => {
    const world = new World();
    const outcome = world.multi(
      op.create('/c1', 4),
      op.create2('/c2', 4),
      op.createTtl('/c3', 9, 4),
      op.createTtl('/p', 9, 0),
    );
    expect(outcome).toMatchObject({
      results: [
        { opCode: OpCode.create2 },
        { opCode: OpCode.create2 },
        { opCode: OpCode.create2 },
        { opCode: OpCode.create },
      ],
    });
    for (const path of ['/c1', '/c2', '/c3']) {
      expect(world.kindAt(path)).toBe(CONTAINER);
    }
    expect(world.kindAt('/p')).toBe(PERSISTENT);
  });

  it('is malformed with an invalid mode, and fails with an invalid TTL', () => {
    const world = new World();
    for (const bad of [op.create('/a', 7), op.create2('/a', 5), op.createContainer('/a', 6)]) {
      expect(world.multi(op.create('/b'), bad).code).toBe(ErrorCode.marshallingError);
    }
    expect(world.multi(op.createTtl('/a', 0), op.check('/', -1))).toMatchObject({
      code: ok,
      results: [{ error: badArguments }, { error: ErrorCode.runtimeInconsistency }],
    });
    expect(world.has('/b')).toBe(false);
  });

  it('that fails creates neither', () => {
    const world = new World();
    world.createTtl('/old', 5);
    const before = world.coordinator.approximateDataSize;
    world.multi(op.createContainer('/c'), op.delete('/old'), op.check('/none', 0));
    expect(due(world, World.timeOf(1000))).toEqual(['/old']);
    expect(world.coordinator.approximateDataSize).toBe(before);
  });
});

describe('a scan', () => {
  it('runs in slices, and tolerates changes between them', () => {
    const world = new World();
    for (let i = 0; i < 5; i++) world.createTtl(`/t${i}`, 1);
    const late = World.timeOf(1000);
    const scan = world.coordinator.scanExpirable();
    expect(scan.next(2, late, 0)).toEqual(['/t0', '/t1']);
    world.deleteExpired('/t0', late);
    world.deleteExpired('/t2', late);
    world.createTtl('/t5', 1);
    expect(scan.next(2, late, 0)).toEqual(['/t3', '/t4']);
    expect(scan.isDone).toBe(false);
    expect(scan.next(2, late, 0)).toEqual(['/t5']);
    expect(scan.isDone).toBe(true);
    expect(scan.next(2, late, 0)).toEqual([]);
  });
});

describe('a snapshot', () => {
  it('preserves both kinds', () => {
    const world = new World();
    world.createContainer('/c');
    world.createTtl('/t', 2 ** 39 + 7);
    const copy = restored(takeSnapshot(world.coordinator.snapshot()), world.index);
    for (const path of ['/c', '/t']) {
      const znode = copy.exists(path, [], undefined);
      if (typeof znode === 'number') throw new Error(`${path}: ${znode}`);
      expect(statOf(znode)).toEqual(statOf(world.at(path)));
    }
    expect(copy.scanExpirable().next(10, Number.MAX_SAFE_INTEGER, 1)).toEqual(['/c', '/t']);
    expect(copy.digest()).toBe(world.coordinator.digest());
    expect(copy.approximateDataSize).toBe(world.coordinator.approximateDataSize);
  });

  it('of version 1 is still readable', () => {
    const world = new World();
    world.create('/e', 'x', 1);
    const chunks = takeSnapshot(world.coordinator.snapshot()).map((chunk) => chunk.slice());
    expect([...chunks[0]!.subarray(1, 6)]).toEqual([1, 0, 0, 0, 2]);
    chunks[0]![5] = 1;
    const copy = restored(chunks, world.index);
    expect(copy.digest()).toBe(world.coordinator.digest());
    expect(copy.ephemeralsOf(1)).toEqual(['/e']);
  });
});

describe('sequence numbers', () => {
  it('fail with a clear error when they are exhausted', () => {
    const world = new World();
    world.create('/p');
    world.digestCheck = 'off';
    const znode = world.at('/p') as { childrenCreated?: number };
    znode.childrenCreated = 2 ** 31 - 1;
    expect(world.create('/p/n-', '', 2)).toMatchObject({ path: '/p/n-2147483647' });
    for (const flags of [2, 3]) expect(world.create('/p/n-', '', flags).code).toBe(badArguments);
    expect(world.createTtl('/p/n-', 5, 6).code).toBe(badArguments);
    expect(world.request(OpCode.create, body.create('/p/plain', utf8(''), 0)).code).toBe(ok);
  });
});
