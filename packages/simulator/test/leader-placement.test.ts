import type { ConsensusDriver } from '@bellwether/cluster/testing';
import { describe, expect, it } from 'vitest';
import type { Application, Stage } from '../src/application.ts';
import { IDEAL_CONDITIONS } from '../src/conditions.ts';
import { PlacedGroup } from '../src/groups/placed-group.ts';
import { leaderOf, type Victim } from '../src/nemesis/cluster.ts';
import { later, linksOf, transferTo } from '../src/nemesis/steps.ts';
import { GOOD_LINK } from '../src/network/link.ts';
import { GOOD_DISK } from '../src/node/disk.ts';
import type { SimulatedNode } from '../src/node/simulated-node.ts';
import { RegisterClients } from '../src/services/register-clients.ts';
import { Register } from '../src/services/register.ts';
import { once } from './support/once.ts';
import { expectSeedsToPass } from './support/run-seeds.ts';

/** The length of the runs without a fault. `CALM_MINUTES=30` gives the full proof. */
const CALM_MS = 60_000 * Number(process.env['CALM_MINUTES'] ?? 0.5);
/** Groups have elected their leaders and been balanced by then. */
const SETTLED_MS = 5_000;
const GROUPS = 5;

/** A group with little traffic, no leases, and no transfers or moves of its own. */
class SteadyGroup extends PlacedGroup {
  override settingsOn(): ReturnType<PlacedGroup['settingsOn']> {
    return { leaseReads: false, config: {} };
  }

  protected override repeat(meanMs: number, act: () => void): void {
    if (meanMs < 2_000) super.repeat(1_000, act);
  }
}

class SteadyClients extends RegisterClients {
  readonly #groups: readonly SteadyGroup[];

  constructor(stage: Stage) {
    const light = { burstIntervalMs: 200, burstMax: 1, readIntervalMs: 1_000 };
    super({ ...stage, settings: { ...stage.settings, ...light } });
    this.#groups = Array.from({ length: GROUPS }, (_, at) => new SteadyGroup(at + 1, stage));
  }

  override start(): void {
    super.start();
    for (const group of this.#groups) group.start();
  }

  override finish(): void {
    super.finish();
    for (const group of this.#groups) group.finish();
  }
}

const application = (): Application => ({
  name: 'steady groups',
  hasGroups: true,
  createService: () => new Register(),
  createClients: (stage) => new SteadyClients(stage),
});

interface Scene {
  readonly victim: Victim;
  readonly leader: SimulatedNode;
  readonly others: readonly SimulatedNode[];
}

/** The default group's driver, and those of the named groups. */
function driversOn({ process }: SimulatedNode): ConsensusDriver[] {
  const named = Array.from(process!.groups!.host.groups.values(), ({ driver }) => driver);
  return [process!.driver, ...named];
}

const leadersAt = (node: SimulatedNode): number[] =>
  driversOn(node).map(({ core }) => core.leaderId);
const termsAt = (node: SimulatedNode): number[] => driversOn(node).map(({ core }) => core.term);

/** Applies `strike` to a settled cluster, and runs each check that long after it. */
function run(
  nodes: number,
  strike: (scene: Scene) => void,
  checks: readonly (readonly [afterMs: number, check: (scene: Scene) => void])[],
): void {
  let checked = 0;
  const fault = once((victim) => {
    later(victim, SETTLED_MS - victim.world.nowMs, () => {
      const leader = leaderOf(victim)!;
      const scene = { victim, leader, others: victim.nodes.filter((node) => node !== leader) };
      strike(scene);
      for (const [afterMs, check] of checks) {
        later(victim, afterMs, () => {
          check(scene);
          checked += 1;
        });
      }
    });
  });
  const safetyMs = SETTLED_MS + Math.max(...checks.map(([afterMs]) => afterMs)) + 1;
  const conditions = { ...IDEAL_CONDITIONS, hasDefaults: true };
  const seed = Number(process.env['PLACEMENT_SEED'] ?? 1);
  const options = { nodes, safetyMs, conditions, faults: [fault] };
  expectSeedsToPass({ first: seed, last: seed }, options, application);
  expect(checked).toBe(checks.length);
}

/** Checks that no group changes its leader between these two times. */
function stable(fromMs: number, toMs: number): Parameters<typeof run>[2] {
  let terms: number[] = [];
  return [
    [fromMs, ({ others }) => (terms = termsAt(others[0]!))],
    [toMs, ({ others }) => expect(termsAt(others[0]!)).toEqual(terms)],
  ];
}

function expectReplaced({ leader, others }: Scene): void {
  for (const leaderId of leadersAt(others[0]!)) expect([0, leader.id]).not.toContain(leaderId);
}

function expectRecord({ others }: Scene, record: object): void {
  expect(others[0]!.process!.host.failovers.recent.at(-1)).toMatchObject(record);
}

function slowLinks(victim: Victim, node: SimulatedNode): void {
  const quality = { ...GOOD_LINK, latencyMsMin: 4, latencyMsMax: 5 };
  for (const link of linksOf(victim, node.id)) link.quality = quality;
}

function slowDisk({ disk }: SimulatedNode): void {
  disk.speed = { flushMsMin: 20 * GOOD_DISK.flushMsMin, flushMsMax: 20 * GOOD_DISK.flushMsMax };
}

describe('the leaders of all groups', { timeout: 60_000 }, () => {
  it('leave a node that hears no other within 300 ms', () => {
    const deafen = ({ victim, leader }: Scene): void => {
      expect(leadersAt(leader).slice(1)).toContain(leader.id);
      for (const link of linksOf(victim, leader.id)) if (link.to === leader.id) link.cut();
    };
    run(3, deafen, [
      [300, expectReplaced],
      [500, (scene) => expectRecord(scene, { cause: 'lost quorum' })],
    ]);
  });

  it.each([
    ['disk', ({ leader }: Scene) => slowDisk(leader)],
    ['links', ({ victim, leader }: Scene) => slowLinks(victim, leader)],
  ])('leave a node with slow %s within 10 s, and are not balanced back', (_part, strike) => {
    run(3, strike, [
      [10_000, expectReplaced],
      [10_000, (scene) => expectRecord(scene, { cause: 'transfer', reason: 'latency' })],
      ...stable(13_000, 20_000),
    ]);
  });

  it('move to the hub of a star whose log was behind, and stay', () => {
    const star = ({ victim, others: [hub] }: Scene): void => {
      const spokes = linksOf(victim, hub!.id);
      for (const link of spokes) link.cut();
      later(victim, 1_000, () => {
        for (const link of victim.network.links()) link[spokes.includes(link) ? 'heal' : 'cut']();
      });
    };
    const expectHub = ({ others: [hub] }: Scene): void => {
      expect(new Set(leadersAt(hub!))).toEqual(new Set([hub!.id]));
    };
    run(5, star, [[12_000, expectHub], ...stable(12_000, 16_000)]);
  });

  it('stay when links are interrupted once', () => {
    const interrupt = ({ victim, leader, others }: Scene): void => {
      const lost = others.slice(0, 2).map(({ id }) => victim.network.link(leader.id, id));
      for (const link of lost) link.cut();
      later(victim, 1_000, () => lost.forEach((link) => link.heal()));
    };
    run(5, interrupt, stable(0, 10_000));
  });
});

it('a distant leader that was chosen on request stays', { timeout: 60_000 }, () => {
  const choose = ({ victim, others: [far] }: Scene): void => {
    slowLinks(victim, far!);
    later(victim, 3_000, () => transferTo(victim, far!.id));
  };
  run(3, choose, [[12_000, ({ others: [far] }) => expect(leadersAt(far!)[0]).toBe(far!.id)]]);
});

describe('no leader changes', { timeout: 60_000 + CALM_MS }, () => {
  it('with 50 ms of jitter on every link', () => {
    const jitter = ({ victim }: Scene): void => {
      for (const link of victim.network.links()) link.quality = { ...GOOD_LINK, latencyMsMax: 50 };
    };
    run(3, jitter, stable(0, CALM_MS));
  });

  it('while every node pauses for 50 ms in every 100', () => {
    const throttle = (victim: Victim, node: SimulatedNode): void => {
      const threads = [node.process!.consensus, node.process!.service];
      for (const thread of threads) thread.pause();
      later(victim, 50, () => threads.forEach((thread) => thread.resume()));
      // The periods drift, so that every alignment of the pauses occurs.
      later(victim, victim.random.range(97, 103), () => throttle(victim, node));
    };
    const strike = ({ victim }: Scene) => victim.nodes.forEach((node) => throttle(victim, node));
    run(3, strike, stable(0, CALM_MS));
  });
});

it('only a node with a slow disk applies entries before its flush, and only meanwhile', () => {
  const isEarly = ({ process }: SimulatedNode): boolean =>
    process!.driver.health.standings.isDiskSlow;
  let wasAhead = false;
  const observe = ({ others }: Scene): void => {
    const { appliedIndex, persistedIndex } = others[0]!.process!.driver.core.state.log;
    wasAhead ||= appliedIndex > persistedIndex;
  };
  const recover = ({ leader, others }: Scene): void => {
    expect([wasAhead, ...[leader, ...others].map(isEarly)]).toEqual([true, false, true, false]);
    others[0]!.disk.speed = GOOD_DISK;
  };
  run(3, ({ others }) => slowDisk(others[0]!), [
    ...Array.from({ length: 400 }, (_, at) => [3_000 + 5 * at, observe] as const),
    [5_000, recover],
    [8_000, ({ others }) => expect(isEarly(others[0]!)).toBe(false)],
  ]);
}, 60_000);
