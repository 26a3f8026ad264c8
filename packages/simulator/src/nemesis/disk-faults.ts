import type { DiskOperation } from '@bellwether/storage/testing';
import { GOOD_DISK } from '../node/disk.ts';
import type { Fault } from './cluster.ts';
import { pickRunning } from './cluster.ts';
import { crash } from './process-faults.ts';
import { later, sendBursts, snapshotOf } from './steps.ts';

const SLOW_MS_MAX = 1500;
const STUCK_MS_MAX = 3000;
const FULL_MS_MAX = 1000;
const FAILING_MS_MAX = 500;
const TRIGGER_MS = 2000;

/** The operations that occur regularly in a run. */
const OPERATIONS: readonly DiskOperation[] = [
  'create',
  'write',
  'writeThrough',
  'truncate',
  'sync',
  'syncLater',
  'rename',
  'remove',
  'syncDirectory',
];

const slowDisk: Fault = {
  name: 'slowDisk',
  weight: 2,
  strike: ({ world, random, nodes }) => {
    const { disk, id } = random.pick(nodes);
    const flushMsMax = random.range(5, 150);
    world.note(`${id} disk is slow: up to ${flushMsMax.toFixed(0)} ms`);
    disk.speed = { flushMsMin: flushMsMax / 4, flushMsMax };
    world.after(random.range(50, SLOW_MS_MAX), () => {
      disk.speed = GOOD_DISK;
    });
    return true;
  },
};

/**
 * After a failed operation the disk's contents are unknown, so the node must exit unless it can do
 * without it. Its next process may still find data in the page cache that never reached the disk.
 */
const failingDisk: Fault = {
  name: 'failingDisk',
  weight: 1.5,
  strike: ({ world, random, nodes }) => {
    const { disk, id } = random.pick(nodes);
    const kind = random.chance(0.5) ? 'writeThrough' : random.pick(OPERATIONS);
    world.note(`${id} disk fails in the next ${kind}`);
    disk.failNext(kind);
    world.after(random.range(50, FAILING_MS_MAX), () => {
      disk.repair();
      if (random.chance(0.3)) disk.fileSystem.dropCaches();
    });
    return true;
  },
};

/** Cuts the power during the next operation of one kind, and generates load to provoke one. */
const powerInOperation: Fault = {
  name: 'powerInOperation',
  weight: 2,
  strike: (victim) => {
    const { world, random, nodes, isOver } = victim;
    const node = random.pick(nodes);
    const kind = random.pick(OPERATIONS);
    world.note(`power: waits for the next ${kind} of ${node.id}`);
    node.disk.onNextOperation(kind, () =>
      world.soon(() => {
        if (node.process === undefined || isOver()) return;
        world.note(`${node.id} in the midst of a ${kind}`);
        crash(victim, node, 'power');
      }),
    );
    sendBursts(victim, node, random.between(1, 6), random.range(1, 30));
    later(victim, random.range(5, 200), () => snapshotOf(node));
    world.after(TRIGGER_MS, () => node.disk.cancelOnNextOperation());
    return true;
  },
};

/** Makes a flush take seconds. */
const stuckDisk: Fault = {
  name: 'stuckDisk',
  weight: 1,
  strike: (victim) => {
    const node = pickRunning(victim);
    if (node === undefined) return false;
    const { world, random } = victim;
    const { disk, id } = node;
    const flushMs = random.range(400, STUCK_MS_MAX);
    world.note(`${id} disk is stuck for ${flushMs.toFixed(0)} ms`);
    disk.speed = { flushMsMin: flushMs, flushMsMax: flushMs };
    world.after(random.range(5, 50), () => {
      disk.speed = GOOD_DISK;
    });
    return true;
  },
};

/** Fills the disk for a while. The node waits, and cannot start until there is room. */
const fullDisk: Fault = {
  name: 'fullDisk',
  weight: 1,
  strike: ({ world, random, nodes }) => {
    const { disk, id } = random.pick(nodes);
    world.note(`${id} disk is full`);
    disk.fill();
    world.after(random.range(20, FULL_MS_MAX), () => {
      world.note(`${id} disk has room again`);
      disk.empty();
    });
    return true;
  },
};

export const DISK_FAULTS: readonly Fault[] = [
  slowDisk,
  failingDisk,
  powerInOperation,
  stuckDisk,
  fullDisk,
];
