import { EventLog } from '../event-log.ts';
import { Violation } from '../invariants/violation.ts';
import { RandomSource } from '../random.ts';
import { registerApplication } from '../services/register-application.ts';
import type {
  RunnableApplication,
  SimulationFailure,
  SimulationOptions,
  SimulationResult,
} from '../simulate.ts';
import { World } from '../world.ts';
import { Deployment, type DeploymentSettings } from './deployment.ts';
import { crashFirstReplica, SETTLE_MS_MAX, STEPS } from './steps.ts';

const NAME = 'formation';
const STEPS_PER_RUN = 5;

/** Longer than any freeze or partition of a run. */
const RECOVER_AFTER_MS = 20_000;

/** The register on replicas that form their cluster by discovery, through deploys and failures. */
export function formationApplication(): RunnableApplication {
  return { ...registerApplication(), name: NAME, run: simulateFormation };
}

function drawSettings(random: RandomSource, replicas: number): DeploymentSettings {
  const isDurable = random.chance(0.3);
  return {
    name: 'simulated',
    isDynamic: true,
    expectedReplicas: random.pick([1, replicas]),
    maxVoters: random.pick([3, 5, 5] as const),
    isDurable,
    recoverAfterMs: isDurable || random.chance(0.4) ? undefined : RECOVER_AFTER_MS,
    dnsLagMsMax: random.pick([0, 500, 3_000, 8_000]),
  };
}

function simulateFormation(options: SimulationOptions): SimulationResult {
  const { seed, nodes = 3 } = options;
  const world = new World(new RandomSource(seed), new EventLog(options.onLine));
  const deployment = new Deployment(world, drawSettings(world.random.fork('settings'), nodes));
  const faults = new Map<string, number>();
  const strikes: number[] = [];
  let failure: SimulationFailure | undefined;
  try {
    world.note(JSON.stringify(deployment.settings));
    for (let at = 0; at < nodes; at++) {
      deployment.add();
      world.run(world.nowMs + deployment.random.pick([0, 0, 500, 3_000]));
    }
    if (deployment.random.chance(0.3)) crashFirstReplica(deployment);
    settle(deployment);
    deployment.expectNoBootstrap();
    for (let number = 1; number <= STEPS_PER_RUN; number++) {
      if (options.strikes?.includes(number) === false) continue;
      const random = world.random.fork(`step ${number}`);
      const step = random.pick(STEPS.filter((it) => it.isPossible(deployment)));
      world.note(`step ${number}: ${step.name}`);
      faults.set(step.name, (faults.get(step.name) ?? 0) + 1);
      strikes.push(number);
      step.run(deployment);
      settle(deployment);
    }
  } catch (error) {
    failure = failureOf(error, deployment);
  }
  return { application: NAME, seed, nodes, failure, faults, strikes, ...totalsOf(deployment) };
}

/** Waits for one settled cluster in which every replica's writes commit. */
function settle(deployment: Deployment): void {
  const { world, clusters } = deployment;
  deployment.await(SETTLE_MS_MAX, () => deployment.unsettled());
  const indexes = (): number[] => deployment.replicas.map((it) => it.status!.raft.appliedIndex);
  const newest = Math.max(...indexes());
  deployment.await(SETTLE_MS_MAX, () =>
    indexes().every((index) => index > newest) ? deployment.unsettled() : 'writes do not commit',
  );
  for (const { invariants } of clusters.values()) invariants.checkEverything();
  if (deployment.replicas.length > 0) return world.note('settled');
  throw new Violation('convergence', 'no replica is left');
}

function failureOf(error: unknown, { world, replicas }: Deployment): SimulationFailure {
  return {
    error: error instanceof Error ? error : new Error(String(error)),
    atMs: world.nowMs,
    recent: world.log.recent,
    nodes: replicas.map(({ address, record, status, problem }) => {
      const place = `node ${record?.id} of ${record?.cluster.id}, ${status?.leadership.role}`;
      const voters = `voters ${status?.raft.membership.voters.join()}`;
      return `${address.host}: ${place}, ${voters}; ${problem ?? 'ready'}`;
    }),
  };
}

type Totals = Omit<
  SimulationResult,
  'application' | 'seed' | 'nodes' | 'failure' | 'faults' | 'strikes'
>;

function totalsOf({ world, clusters, replicas }: Deployment): Totals {
  const all = [...clusters.values()];
  const sum = (of: (cluster: (typeof all)[number]) => number): number =>
    all.reduce((total, cluster) => total + of(cluster), 0);
  const count = (kind: 'done' | 'pending' | 'indeterminate'): number =>
    sum(({ invariants }) => invariants.commands.counts[kind]);
  const [done, indeterminate] = [count('done'), count('indeterminate')];
  return {
    events: world.events,
    virtualMs: world.nowMs,
    safetyMs: Math.round(world.nowMs),
    elections: sum(({ invariants }) => invariants.elections.elections),
    committed: sum(({ invariants }) => invariants.committed.lastIndex),
    commands: { done, pending: count('pending'), indeterminate },
    operations: { done, failed: 0, indeterminate },
    reads: 0,
    clients: replicas.length,
    recovery: undefined,
    traffic: { sent: sum(({ network }) => network.counts.sent) },
    digest: world.log.digest,
  };
}
