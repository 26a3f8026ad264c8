import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { DECISION_LIMITS, RUN_DEFAULTS } from '../../src/run/limits.ts';
import { type Release, World } from './world.ts';

const GOOD: readonly Release[] = ['good', 'good', 'good'];
const MINUTE_MS = 60_000;

/** A cluster whose program runs on node 0, whatever the releases of the others. */
function runningOnFirst(releases = GOOD): World {
  const world = new World(['good', 'good']).run(1_000);
  world.switchOver(0);
  world.run(1_000).signal(1);
  world.run(1_000);
  releases.forEach((release, index) => world.join(index, release));
  world.run(1_000).starts.length = 0;
  expect(world.active?.index).toBe(0);
  return world;
}

const startsOf = ({ starts }: World): readonly number[] => starts.map(({ node }) => node);

describe('a crashing program', () => {
  it('restarts at once, then after a wait, then elsewhere, and does not move back', () => {
    const world = runningOnFirst();
    const waitsMs = [0, 1, 2].map(() => {
      const crashedMs = world.nowMs;
      world.crashProgram(0);
      return world.run(2_000).starts.at(-1)!.atMs - crashedMs;
    });
    expect(waitsMs).toEqual([15, DECISION_LIMITS.backOffMs + 5, expect.any(Number)]);
    expect(startsOf(world.run(60 * MINUTE_MS))).toEqual([0, 0, 2]);
    expect(world.nodes[0]!.decider.standing.failure).toBeUndefined();
  });

  it('stays on its replica if it runs for a minute between the crashes', () => {
    const world = runningOnFirst();
    for (let crashes = 0; crashes < 5; crashes++) world.run(2 * MINUTE_MS).crashProgram(0);
    expect(startsOf(world.run(1_000))).toEqual([0, 0, 0, 0, 0]);
  });

  it('is tried by turns, at a bounded rate, if it starts nowhere', () => {
    const world = new World(['crashes', 'crashes', 'crashes']).run(10 * MINUTE_MS);
    const lastMinute = world.starts.filter(({ atMs }) => atMs > 9 * MINUTE_MS);
    expect(new Set(lastMinute.map(({ node }) => node)).size).toBe(3);
    expect(lastMinute.length).toBeLessThanOrEqual(18);
  });

  it('ends a lone supervisor with its code if it has never been ready', () => {
    const world = new World(['crashes']).run(MINUTE_MS);
    expect([world.starts.length, world.nodes[0]!.exitCode]).toEqual([3, 3]);
  });

  it('keeps restarting alone once it has been ready', () => {
    const world = new World(['good']);
    for (let crashes = 0; crashes < 10; crashes++) world.run(15_000).crashProgram(0);
    expect(world.run(15_000).active).toBeDefined();
  });

  it('gets twice the time after each start that was too slow', () => {
    const { starts } = new World(['hangs']).run(10 * MINUTE_MS);
    expect(starts.map(({ atMs }) => Math.floor(atMs / 1_000))).toEqual([0, 20, 60]);
  });
});

describe('a planned move', () => {
  it('goes to the target of a switchover', () => {
    const world = runningOnFirst();
    world.switchOver(1);
    expect(startsOf(world.run(MINUTE_MS))).toEqual([1]);
  });

  it('serves again while a long request holds it up, and moves after the drain timeout', () => {
    const world = new World(['stubborn', 'stubborn']).run(1_000);
    const { decider, index } = world.active!;
    world.switchOver(1 - index);
    const stages = [200, 1_000, 15_000, 5_000].map((ms) => world.run(ms) && decider.standing.stage);
    expect(stages).toEqual(['draining', 'running', 'draining', 'stopping']);
  });

  it('leaves a full disk, unless the others are no better', () => {
    const world = runningOnFirst();
    for (const index of [1, 2]) world.setDiskFull(index, true);
    world.run(1_000).setDiskFull(0, true);
    expect(startsOf(world.run(MINUTE_MS))).toEqual([]);
    world.setDiskFull(1, false);
    expect(startsOf(world.run(MINUTE_MS))).toEqual([1]);
  });

  it('waits for a replica that has the data', () => {
    const world = runningOnFirst();
    for (const index of [1, 2]) world.setObstacle(index, true);
    world.run(1_000).kill(0);
    expect(startsOf(world.run(MINUTE_MS))).toEqual([]);
    world.setObstacle(1, false);
    expect(startsOf(world.run(MINUTE_MS))).toEqual([1]);
  });

  it('returns at once if the target cannot start the program', () => {
    const world = runningOnFirst(['good', 'crashes', 'crashes']);
    world.switchOver(1);
    expect(startsOf(world.run(60 * MINUTE_MS))).toEqual([1, 0]);
    expect(world.nodes[1]!.decider.standing.failure).toBe('crashed');
  });

  it('passes over a successor that has just been killed', () => {
    const world = runningOnFirst();
    world.kill(2);
    world.signal(0);
    expect(startsOf(world.run(1_000))).toEqual([1]);
  });

  it('prefers the newest replica in a deploy, and then ends the old one', () => {
    const world = runningOnFirst();
    world.signal(0);
    expect(startsOf(world.run(1_000))).toEqual([2]);
    expect(world.nodes[0]!.exitCode).toBe(0);
  });

  it('keeps the last good release running until another works', () => {
    const world = runningOnFirst(['good', 'hangs', 'crashes']);
    world.signal(0);
    expect(startsOf(world.run(60 * MINUTE_MS))).toEqual([2, 1, 0]);
    world.signal(1);
    world.run(1_000).join(1, 'good');
    expect(startsOf(world.run(1_000))).toEqual([2, 1, 0, 1]);
    expect(world.nodes[0]!.exitCode).toBe(0);
  });

  it('stops the last good release in order on a second signal', () => {
    const world = runningOnFirst(['good', 'crashes', 'crashes']);
    world.signal(0);
    world.run(MINUTE_MS).signal(0);
    expect(world.run(1_000).nodes[0]!.exitCode).toBe(0);
  });

  it('keeps a majority for a slow stop when all replicas stop together', () => {
    const world = new World(['stubborn', 'stubborn', 'stubborn']).run(1_000);
    const { index } = world.active!;
    world.signal(index);
    world.run(20);
    for (const other of [0, 1, 2]) if (other !== index) world.signal(other);
    expect(world.run(29_000).nodes.filter(({ isEnded }) => isEnded)).toEqual([]);
    expect(world.run(2_000).nodes.every(({ isEnded }) => isEnded)).toBe(true);
    expect(world.nodes[index]!.exitCode).toBe(137);
  });
});

describe('a planned move with data', () => {
  function withLags(...lagsMs: readonly number[]): World {
    const world = runningOnFirst();
    world.hasData = true;
    lagsMs.forEach((lagMs, at) => (world.nodes[at + 1]!.lagMs = lagMs));
    world.setObstacle(0, false);
    for (const index of [1, 2]) world.cut(index, 1);
    return world.run(1_000);
  }

  it('passes over the preferred standby if that lags', () => {
    const world = withLags(10, MINUTE_MS);
    world.signal(0);
    expect(startsOf(world.run(500))).toEqual([1]);
  });

  it('keeps the program running until the target of a switchover has the data', () => {
    const world = withLags(10, 5 * MINUTE_MS);
    world.switchOver(2);
    expect(world.run(5 * MINUTE_MS - 100).active?.index).toBe(0);
    expect(startsOf(world.run(500))).toEqual([2]);
  });

  it('ends a replica that was told to stop, even if no standby catches up', () => {
    const world = withLags(60 * MINUTE_MS, 60 * MINUTE_MS);
    world.signal(0);
    expect(world.run(DECISION_LIMITS.successorMs - 100).active?.index).toBe(0);
    expect(world.run(2_000).nodes[0]!.exitCode).toBe(0);
  });
});

describe('a program that does not stop, with the default times', () => {
  function stubborn(): World {
    const world = new World(['good', 'good']).run(1_000);
    world.extensions = { moveTimeoutMs: RUN_DEFAULTS.moveTimeoutMs };
    world.join(2, 'stubborn');
    world.run(1_000).switchOver(2);
    expect(world.run(1_000).active?.index).toBe(2);
    return world;
  }

  it('gets all the time that a service manager allows, and no more', () => {
    const world = stubborn();
    world.signal(2);
    expect(world.run(84_000).nodes[2]!.hasProgram).toBe(true);
    expect(world.run(2_000).nodes[2]!.exitCode).toBe(137);
  });

  it('holds nothing up for longer than the stop timeout if it has failed', () => {
    const world = stubborn();
    const [node, { length }] = [world.nodes[2]!, world.starts];
    world.fail(2);
    expect([world.run(9_900).starts.length, node.hasProgram]).toEqual([length, true]);
    expect(world.run(200).starts).toHaveLength(length + 1);
  });
});

describe('a program whose lease ends', () => {
  it.each([10_000, 60 * MINUTE_MS])('continues after an outage of %d ms', (outageMs) => {
    const world = runningOnFirst();
    world.outage(outageMs, 4_000);
    expect(world.run(outageMs).nodes[0]!.decider.standing.stage).toBe('frozen');
    expect([world.run(MINUTE_MS).active?.index, startsOf(world)]).toEqual([0, []]);
  });

  it('is killed if another replica has taken over', () => {
    const world = runningOnFirst();
    world.cut(0, 10_000);
    expect(startsOf(world.run(9_000))).toHaveLength(1);
    expect(world.run(1_100).nodes[0]!.hasProgram).toBe(false);
  });

  it('is killed if another has taken over, and has ended since', () => {
    const world = runningOnFirst();
    world.cut(0, MINUTE_MS);
    const { index } = world.run(10_000).active!;
    world.setObstacle(3 - index, true);
    world.run(100).kill(index);
    expect(startsOf(world.run(2 * MINUTE_MS))).toEqual([index, 0]);
  });

  it('is killed at once if its replica is told to stop', () => {
    const world = runningOnFirst();
    world.outage(MINUTE_MS);
    world.run(10_000).signal(0);
    expect(world.run(1_000).nodes[0]!.isEnded).toBe(true);
  });

  it('goes on with its planned move', () => {
    const world = new World(['stubborn', 'stubborn']).run(1_000);
    const { index, decider } = world.active!;
    world.switchOver(1 - index);
    world.run(1_000).outage(MINUTE_MS);
    expect([world.run(MINUTE_MS + 1_000).starts.length, decider.standing.isSettling]).toEqual([
      1,
      true,
    ]);
    expect(startsOf(world.run(MINUTE_MS))).toEqual([index, 1 - index]);
  });
});

describe('replicas that are stopped one after the other', () => {
  const untilEnded = (world: World, index: number): void => {
    world.signal(index);
    for (let step = 0; step < 20_000 && !world.nodes[index]!.isEnded; step++) world.run(5);
    expect(world.nodes[index]!.isEnded).toBe(true);
  };

  function withOneStopped(releases = GOOD, first = 1): World {
    const world = runningOnFirst(releases);
    world.stayingMin = 2;
    untilEnded(world, first);
    expect(world.run(MINUTE_MS).active).toBeDefined();
    return world;
  }

  it.each([
    [0, 1],
    [0, 2],
    [1, 0],
    [1, 2],
  ])('keep the majority until the program has ended: %d, then %d', (first, second) => {
    const world = withOneStopped(['good', 'stubborn', 'stubborn'], first);
    untilEnded(world, second);
    const { length } = world.starts;
    expect(world.nodes.filter((it) => it.hasProgram || it.tenure !== undefined)).toEqual([]);
    expect(world.run(DECISION_LIMITS.exitMs - 100).starts).toHaveLength(length);
  });

  it('start the program again as soon as one of them is back', () => {
    const world = withOneStopped();
    untilEnded(world, 2);
    world.run(100).join(1, 'good');
    expect(world.run(1_000).active).toBeDefined();
  });

  it('start it again if the majority has not ended after all', () => {
    const world = withOneStopped();
    untilEnded(world, 2);
    expect(world.run(DECISION_LIMITS.exitMs + 1_000).active?.index).toBe(0);
  });

  it('keep the last good release running', () => {
    const world = runningOnFirst(['good', 'crashes', 'crashes']);
    world.stayingMin = 2;
    world.signal(0);
    untilEnded(world.run(MINUTE_MS), 1);
    expect(world.run(MINUTE_MS).active?.index).toBe(0);
  });
});

const release = fc.constantFrom<Release>('good', 'good', 'crashes', 'hangs', 'stubborn');
const delays = fc.array(fc.constantFrom(1, 5, 30, 200, 700), { minLength: 1, maxLength: 7 });
const stepsOf = <Kind extends string>(kinds: readonly Kind[], cutMsMax: number) =>
  fc.array(
    fc.record({
      kind: fc.constantFrom(...kinds),
      node: fc.nat(4),
      release,
      cutMs: fc.integer({ min: 1, max: cutMsMax }),
      thenMs: fc.constantFrom(0, 3, 20, 120, 600, 3_000, 8_000, 40_000),
    }),
    { maxLength: 40, size: 'max' },
  );
const anySteps = stepsOf(
  ['signal', 'kill', 'join', 'join', 'crash', 'cut', 'outage', 'lag', 'switch', 'disk', 'data'],
  15_000,
);
const anyReleases = fc.array(release, { minLength: 2, maxLength: 5 });
const anyWorld = fc.tuple(anyReleases, delays, fc.integer({ min: 1, max: 3 }));
type Step = typeof anySteps extends fc.Arbitrary<(infer One)[]> ? One : never;

function worldOf(releases: readonly Release[], delaysMs: readonly number[], stayingMin = 1): World {
  let next = 0;
  const world = new World(releases, () => delaysMs[next++ % delaysMs.length]!);
  world.stayingMin = stayingMin;
  return world;
}

function apply(world: World, { kind, node, release, cutMs, thenMs }: Step): void {
  const index = node % world.nodes.length;
  if (kind === 'signal') world.signal(index);
  else if (kind === 'kill') world.kill(index);
  else if (kind === 'join') world.join(index, release);
  else if (kind === 'crash') world.crashProgram(index);
  else if (kind === 'cut') world.cut(index, cutMs);
  else if (kind === 'outage') world.outage(cutMs, (cutMs % 3) * 4_000);
  else if (kind === 'lag') [world.hasData, world.nodes[index]!.lagMs] = [true, cutMs];
  else if (kind === 'disk') world.setDiskFull(index, cutMs % 2 === 0);
  else if (kind === 'data') world.setObstacle(index, cutMs % 2 === 0);
  else world.switchOver(index);
  world.run(thenMs);
}

// The world checks in every step that no second instance starts or continues, and that no replica
// exits unasked.
describe('under random events', () => {
  it('the program ends up on one replica where it works, and stays there', async () => {
    const property = fc.property(anyWorld, anySteps, (given, steps) => {
      const world = worldOf(...given);
      for (const step of steps) apply(world, step);
      for (const { index } of world.nodes) world.setDiskFull(index, false);
      for (const { index } of world.nodes) world.setObstacle(index, false);
      world.run(120 * MINUTE_MS);
      const works = ({ release }: { release: Release }) => ['good', 'stubborn'].includes(release);
      if (!world.nodes.some((it) => !it.isEnded && !it.isAsked && works(it))) return;
      const [{ active }, { length }] = [world, world.starts];
      expect(active).toMatchObject({ isAsked: false });
      expect(world.run(60 * MINUTE_MS).starts).toHaveLength(length);
      expect(world.nodes.filter((it) => it.isAsked && !it.isEnded)).toEqual([]);
    });
    await fc.assert(property, { numRuns: 300 });
  });

  it('every replica ends once all have been told to stop', async () => {
    const property = fc.property(anyWorld, anySteps, (given, steps) => {
      const world = worldOf(...given);
      for (const step of steps) apply(world, step);
      for (const { index, isAsked } of world.nodes) if (!isAsked) world.signal(index);
      expect(world.run(MINUTE_MS).nodes.filter((it) => !it.isEnded)).toEqual([]);
    });
    await fc.assert(property, { numRuns: 300 });
  });

  it('short breaks, and whatever happens to the standbys, restart nothing', async () => {
    const steps = stepsOf(['signal', 'kill', 'join', 'cut'], 3_000);
    const property = fc.property(delays, steps, (delaysMs, given) => {
      const world = worldOf(GOOD, delaysMs).run(MINUTE_MS);
      const { index } = world.active!;
      for (const step of given)
        if (step.kind === 'cut' || step.node % 3 !== index) apply(world, step);
      expect(startsOf(world.run(MINUTE_MS))).toEqual([index]);
    });
    await fc.assert(property, { numRuns: 300 });
  });
});
