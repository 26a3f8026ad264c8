import type { CommittedBatch } from '@bellwether/cluster/internal';
import { describe, expect, it } from 'vitest';
import {
  type Application,
  type Fault,
  Register,
  registerApplication,
  type Victim,
} from '../src/index.ts';
import { runningNodes } from '../src/nemesis/cluster.ts';
import { transferTo } from '../src/nemesis/steps.ts';
import { expectSeedsToPass } from './support/run-seeds.ts';

const SEEDS = { first: 1, last: 6 };
const HOUR_MS = 3_600_000;
/** The correct wall clock time at the start of the simulation. */
const EPOCH_MS = 1_700_000_000_000;
/** The maximum delay between stamping and applying an entry, including an election. */
const DELAY_MS_MAX = 2_000;

const clockIsSet: Fault = {
  name: 'a wall clock is set by an hour',
  weight: 2,
  strike: ({ random, nodes, world }) => {
    const { clock, id } = random.pick(nodes);
    clock.wallOffsetMs = random.pick([-HOUR_MS, 0, HOUR_MS]);
    world.note(`${id} wall clock: ${clock.wallOffsetMs}`);
    return true;
  },
};

/** Restarts one node at a time, so that some node always knows the cluster time. */
const restart: Fault = {
  name: 'a node is killed and started again',
  weight: 2,
  strike: ({ random, nodes, world }) => {
    if (nodes.some(({ process }) => process === undefined)) return false;
    const node = random.pick(nodes);
    node.crash('kill');
    world.after(random.range(0, 300), () => {
      if (node.process === undefined) node.start();
    });
    return true;
  },
};

const transfer: Fault = {
  name: 'the leader hands over',
  weight: 1,
  strike: (victim: Victim) => {
    transferTo(victim, victim.random.pick(runningNodes(victim)).id);
    return true;
  },
};

/** Reports how far each command's timestamp is ahead of the true elapsed time. */
class WatchedRegister extends Register {
  readonly #onAheadMs: (aheadMs: number) => void;
  readonly #nowMs: () => number;

  constructor(nowMs: () => number, onAheadMs: (aheadMs: number) => void) {
    super();
    this.#nowMs = nowMs;
    this.#onAheadMs = onAheadMs;
  }

  override onCommitted(batch: CommittedBatch): void {
    super.onCommitted(this.#watched(batch));
  }

  #watched(batch: CommittedBatch): CommittedBatch {
    const next = (): boolean => {
      const isThere = batch.next();
      if (isThere && batch.kind === 'command' && batch.isOwn) {
        this.#onAheadMs(batch.timeMs - EPOCH_MS - this.#nowMs());
      }
      return isThere;
    };
    return new Proxy(batch, {
      get: (_, name) => (name === 'next' ? next : Reflect.get(batch, name, batch)) as unknown,
    });
  }
}

describe('command timestamps', () => {
  it('follow elapsed time, regardless of wall clock changes and leader changes', () => {
    const aheadMs: number[] = [];
    const application = (): Application =>
      registerApplication(({ nowMs }) => new WatchedRegister(nowMs, (ms) => void aheadMs.push(ms)));
    expectSeedsToPass(SEEDS, { faults: [clockIsSet, restart, transfer] }, application);
    expect(aheadMs.length).toBeGreaterThan(1000);
    expect(Math.max(...aheadMs)).toBeLessThan(DELAY_MS_MAX);
    expect(Math.min(...aheadMs)).toBeGreaterThan(-DELAY_MS_MAX);
  });
});
