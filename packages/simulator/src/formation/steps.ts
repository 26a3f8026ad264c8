import { Violation } from '../invariants/violation.ts';
import type { Deployment } from './deployment.ts';
import type { SimulatedReplica } from './simulated-replica.ts';

/** Bounds every wait. A voter on a host that stays silent takes longest to replace. */
export const SETTLE_MS_MAX = 45_000;

/** Something that an orchestrator or a failure does to a settled deployment. */
export interface Step {
  readonly name: string;
  isPossible(deployment: Deployment): boolean;
  run(deployment: Deployment): void;
}

const toleratesFailure = ({ replicas }: Deployment): boolean => replicas.length >= 3;

function awaitExit(deployment: Deployment, leaving: readonly SimulatedReplica[]): void {
  const running = (): SimulatedReplica | undefined => leaving.find((it) => !it.thread.isDead);
  deployment.await(SETTLE_MS_MAX, () => running() && `${running()?.address.host} has not left`);
}

function pause({ world, random }: Deployment, msMax: number): void {
  world.run(world.nowMs + random.range(0, msMax));
}

/** The leader in half of the cases, because it matters most. */
function pickVictim({ replicas, random }: Deployment): SimulatedReplica {
  const leader = replicas.find(({ status }) => status?.leadership.role === 'leader');
  return leader !== undefined && random.chance(0.5) ? leader : random.pick(replicas);
}

/** New replicas must be ready before old ones are terminated, which then leave in the background. */
const rollingDeploy: Step = {
  name: 'rolling-deploy',
  isPossible: () => true,
  run(deployment) {
    const old = deployment.random.shuffled(deployment.replicas);
    const surge = deployment.random.pick([1, 1, 2, old.length]);
    for (let at = 0; at < old.length; at += surge) {
      const batch = old.slice(at, at + surge);
      const added = batch.map(() => deployment.add());
      deployment.await(SETTLE_MS_MAX, () => added.map((it) => it.problem).find(Boolean));
      for (const replica of batch) replica.terminate();
    }
    awaitExit(deployment, old);
  },
};

const scale: Step = {
  name: 'scale',
  isPossible: () => true,
  run(deployment) {
    const { random, replicas } = deployment;
    const count = random.pick([1, 2, 3, 3, 4, 5, 7]);
    for (let at = replicas.length; at < count; at++) deployment.add();
    const leaving = random.shuffled(replicas).slice(count);
    const gapMsMax = random.pick([0, 300, 2_000]);
    for (const replica of leaving) {
      replica.terminate();
      pause(deployment, gapMsMax);
    }
    awaitExit(deployment, leaving);
  },
};

/** Its replacement may get the same address, the same volume, both or neither. */
const crash: Step = {
  name: 'crash',
  isPossible: toleratesFailure,
  run(deployment) {
    const { random } = deployment;
    const victim = pickVictim(deployment);
    victim.kill();
    pause(deployment, random.pick([0, 1_000, 8_000]));
    const address = random.chance(0.5) ? victim.address : undefined;
    deployment.add({ address, volume: random.chance(0.7) ? victim.volume : undefined });
  },
};

/** A replica is terminated while it is still starting or being promoted. */
const abortedStart: Step = {
  name: 'aborted-start',
  isPossible: () => true,
  run(deployment) {
    const replica = deployment.add();
    pause(deployment, 6_000);
    replica.terminate();
    awaitExit(deployment, [replica]);
  },
};

const freeze: Step = {
  name: 'freeze',
  isPossible: () => true,
  run(deployment) {
    // A freeze that outlasts `recoverAfterMs` is the documented risk of that option.
    const durationMs = deployment.random.range(500, 12_000);
    pickVictim(deployment).freeze(durationMs);
    deployment.world.run(deployment.world.nowMs + durationMs + 1_000);
  },
};

const isolate: Step = {
  name: 'isolate',
  isPossible: ({ replicas }) => replicas.length > 1,
  run(deployment) {
    const victim = pickVictim(deployment);
    victim.side = 1;
    deployment.applySides();
    pause(deployment, 12_000);
    victim.side = 0;
    deployment.applySides();
    pause(deployment, 1_000);
  },
};

/** All replicas stop, gracefully or not, and start on their volumes at new addresses. */
const fullRestart: Step = {
  name: 'full-restart',
  isPossible: ({ settings }) => settings.isDurable,
  run(deployment) {
    const { random, replicas } = deployment;
    const [isGraceful, gapMsMax] = [random.chance(0.6), random.pick([0, 300, 3_000])];
    for (const replica of random.shuffled(replicas)) {
      if (isGraceful) replica.terminate();
      else replica.kill();
      pause(deployment, gapMsMax);
    }
    awaitExit(deployment, replicas);
    const addresses = random.shuffled(replicas.map(({ address }) => address));
    const areSwapped = random.chance(0.3);
    for (const { volume } of replicas) {
      deployment.add({ volume, address: areSwapped ? addresses.pop() : undefined });
    }
  },
};

/** The survivors must report it, and then restart the cluster exactly once. */
const majorityLoss: Step = {
  name: 'majority-loss',
  isPossible: ({ settings, replicas }) =>
    settings.recoverAfterMs !== undefined && replicas.length > 1,
  run(deployment) {
    const { random, replicas } = deployment;
    const leader = replicas.find(({ status }) => status?.leadership.role === 'leader');
    const { voters } = leader!.status!.raft.membership;
    const victims = random.shuffled(voters).slice(0, Math.ceil(voters.length / 2));
    for (const replica of replicas) if (victims.includes(replica.record!.id)) replica.kill();
    const survivors = deployment.replicas;
    for (const survivor of survivors) survivor.errors.length = 0;
    if (random.chance(0.5)) victims.forEach(() => deployment.add());
    deployment.await(SETTLE_MS_MAX, () =>
      survivors.every(({ errors }) => errors.includes('NO_MAJORITY')) ? undefined : 'no report',
    );
    deployment.bootstrapsMax += 1;
    deployment.await(2 * SETTLE_MS_MAX, () => deployment.unsettled());
    if (deployment.replicas[0]!.record!.cluster.replaces.length > 0) return;
    throw new Violation('oneCluster', 'the new cluster did not start from the survivors');
  },
};

/** A partition defeats the bootstrap: both clusters must report the other once it heals. */
const splitStart: Step = {
  name: 'split-start',
  isPossible: ({ settings }) => settings.expectedReplicas === 3,
  run(deployment) {
    const old = deployment.replicas;
    const added = [deployment.add(), deployment.add()];
    for (const replica of added) replica.side = 1;
    deployment.bootstrapsMax += 1;
    deployment.await(SETTLE_MS_MAX, () => deployment.unsettled(added));
    for (const replica of deployment.replicas) {
      replica.side = 0;
      replica.errors.length = 0;
    }
    const reports = (side: readonly SimulatedReplica[]): boolean =>
      side.some(({ errors }) => errors.includes('SPLIT_CLUSTER'));
    deployment.await(SETTLE_MS_MAX, () =>
      reports(old) && reports(added) ? undefined : 'no report',
    );
    for (const replica of added) replica.kill();
    // The announcements of the other cluster's last moments have expired by then.
    deployment.world.run(deployment.world.nowMs + 4_000);
  },
};

/** The replica that bootstrapped crashes before any other is ready, and is replaced. */
export function crashFirstReplica(deployment: Deployment): void {
  const { replicas, settings, world } = deployment;
  const first = (): SimulatedReplica | undefined =>
    replicas.find((it) => it.record?.start === 'founds');
  deployment.await(SETTLE_MS_MAX, () => (first()?.node ? undefined : 'no bootstrap'));
  pause(deployment, 2_500);
  const victim = first()!;
  const hasServed = replicas.some((it) => it !== victim && it.problem === undefined);
  if (hasServed || settings.recoverAfterMs !== undefined) return;
  world.note('the first replica crashes');
  victim.kill();
  deployment.bootstrapsMax += Number(!settings.isDurable);
  deployment.add({ volume: victim.volume });
}

/** Ordinary events occur more often. */
export const STEPS: readonly Step[] = [
  rollingDeploy,
  rollingDeploy,
  scale,
  scale,
  crash,
  crash,
  abortedStart,
  freeze,
  isolate,
  fullRestart,
  majorityLoss,
  splitStart,
];
