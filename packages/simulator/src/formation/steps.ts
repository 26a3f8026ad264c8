import { Violation } from '../invariants/violation.ts';
import type { Deployment } from './deployment.ts';
import { pickVictim } from './faults.ts';
import type { Pod } from './pod.ts';
import { split } from './split.ts';
import { type Script, until, untilEnded, untilReady, untilServing, untilSettled } from './waits.ts';
import { BAD_JOBS } from './workload.ts';

/** Something that an orchestrator or an operator does to a settled deployment. */
export interface Step {
  readonly name: string;
  /** True if a fault may strike at the same time. */
  readonly allowsFault?: boolean;
  /** True if, without a fault, no running replica may lose a hold. */
  readonly isSeamless?: boolean;
  isPossible(deployment: Deployment): boolean;
  run(deployment: Deployment): Script;
}

const canSurge = ({ settings }: Deployment): boolean => settings.layout !== 'hosts';

function* terminate(deployment: Deployment, pods: readonly Pod[], gapMsMax = 0): Script {
  for (const pod of pods) {
    pod.stop('terminate');
    yield deployment.random.range(0, gapMsMax);
  }
  yield* untilEnded(deployment, pods);
}

/** New replicas must be ready before old ones are terminated, which then leave in the background. */
export const rollingDeploy: Step = {
  name: 'rolling-deploy',
  isSeamless: true,
  allowsFault: true,
  isPossible: canSurge,
  *run(deployment) {
    const old = deployment.random.shuffled(deployment.pods);
    const surge = deployment.random.pick([Math.ceil(old.length / 4), 2, old.length]);
    for (let at = 0; at < old.length; at += surge) {
      const batch = old.slice(at, at + surge);
      const added = batch.map((pod) => deployment.addSuccessor(pod));
      yield* untilReady(deployment, added);
      for (const pod of batch) pod.stop('terminate');
    }
    yield* untilEnded(deployment, old);
  },
};

/** The supervisor stops the old replica when the new one has only just found it. */
const hastyReload: Step = {
  name: 'hasty-reload',
  isPossible: (it) => canSurge(it) && it.pods.length === 1 && it.settings.expectedReplicas === 1,
  *run(deployment) {
    const { pods: old } = deployment;
    const added = deployment.add();
    const hasData = added.record !== undefined;
    yield* until(deployment, () => (added.replica.plan ? undefined : 'no cluster is found'));
    // A replica with data starts its node before its first probe.
    if (hasData) yield 600;
    yield* terminate(deployment, old);
  },
};

/** Each replica stops before its successor starts. */
const rollingRestart: Step = {
  name: 'rolling-restart',
  allowsFault: true,
  isPossible: ({ pods, settings }) => pods.length > 1 || settings.isDurable,
  *run(deployment) {
    for (const pod of deployment.random.shuffled(deployment.pods).slice(0, 3)) {
      yield* terminate(deployment, [pod]);
      yield* untilReady(deployment, [deployment.addSuccessor(pod)]);
    }
  },
};

/** The replicas of a new release crash during their probation, and are deleted. */
const failedRollout: Step = {
  name: 'failed-rollout',
  isSeamless: true,
  isPossible: canSurge,
  *run(deployment) {
    const { pods: old, random, settings } = deployment;
    const count = random.pick([1, 1, 2, 3]);
    if (count > 1) yield settings.probationMs;
    const added = Array.from({ length: count }, () => deployment.add());
    const hasJoined = (): boolean => added.some(({ replica }) => replica.node !== undefined);
    yield* until(deployment, () => (hasJoined() ? undefined : 'no new replica joins'));
    yield random.range(0.3, 0.9) * settings.probationMs;
    for (const pod of added) pod.stop('kill');
    yield* untilServing(deployment, old);
  },
};

const scale: Step = {
  name: 'scale',
  isSeamless: true,
  allowsFault: true,
  isPossible: canSurge,
  *run(deployment) {
    const { random, pods, settings } = deployment;
    // Going below a declared size takes a change of the settings.
    const countMin = Math.max(
      settings.isDurable || settings.minCopies !== undefined ? settings.expectedReplicas : 1,
      settings.minCopies ?? 1,
    );
    const count = Math.max(countMin, random.pick([1, 1, 2, 2, 3, 3, 4, 5, 7]));
    for (let at = pods.length; at < count; at++) deployment.add();
    const isFirstOnHost = (pod: Pod): boolean =>
      deployment.site.podsOn(pod.address.host)[0] === pod;
    const spare = random.shuffled(pods).filter((it) => settings.hosts < 2 || !isFirstOnHost(it));
    const leaving = spare.slice(0, Math.max(0, pods.length - count));
    yield* terminate(deployment, leaving, random.pick([0, 300, 2_000]));
  },
};

/** A machine is lost. Its replacement may have the same address, the same volume, or neither. */
const replacement: Step = {
  name: 'replacement',
  isPossible: (deployment) => deployment.pods.every((pod) => deployment.tolerates([pod])),
  *run(deployment) {
    const { random, settings } = deployment;
    const victim = pickVictim(deployment);
    victim.stop(random.pick(['kill', 'power']));
    yield random.range(0, random.pick([0, 1_000, 8_000]));
    const hasMoved = settings.layout === 'pods' && random.chance(0.5);
    const volume = random.chance(0.6) ? victim.volume : {};
    if (settings.layout === 'hosts') deployment.site.wipe();
    deployment.add(hasMoved ? { volume } : { volume, address: victim.address });
  },
};

/** A replica is terminated while it is still starting or being promoted. */
const abortedStart: Step = {
  name: 'aborted-start',
  isSeamless: true,
  allowsFault: true,
  isPossible: canSurge,
  *run(deployment) {
    const pod = deployment.add();
    yield deployment.random.range(0, 5_000);
    yield* terminate(deployment, [pod]);
  },
};

/** A network policy rejects the connections of new replicas until it has learned of them. */
const rejectedStart: Step = {
  name: 'rejected-start',
  isSeamless: true,
  isPossible: canSurge,
  *run(deployment) {
    const { random, site } = deployment;
    const inside = Array.from({ length: random.pick([1, 1, 2]) }, () => deployment.add());
    site.setFirewall({ inside, rejects: ['inside', 'outside'] });
    yield random.range(4_000, 8_000);
    site.setFirewall(undefined);
  },
};

/** All replicas stop, gracefully or not, and start on their volumes. */
const fullRestart: Step = {
  name: 'full-restart',
  allowsFault: true,
  isPossible: ({ settings }) => settings.isDurable,
  *run(deployment) {
    const { random, pods, settings } = deployment;
    const how = random.pick(['terminate', 'terminate', 'kill', 'power'] as const);
    const gapMsMax = random.pick([0, 300, 3_000]);
    // No operator is needed, however the pods look meanwhile.
    deployment.mayLoseMajority = false;
    for (const pod of random.shuffled(pods)) {
      pod.stop(how);
      yield random.range(0, gapMsMax);
    }
    yield* untilEnded(deployment, pods);
    const addresses = random.shuffled(pods.map(({ address }) => address));
    const areSwapped = settings.layout === 'pods' && random.chance(0.3);
    for (const pod of pods) {
      if (areSwapped) deployment.add({ volume: pod.volume, address: addresses.pop()! });
      else deployment.addSuccessor(pod);
    }
  },
};

const hasThreeDisks = ({ settings, pods }: Deployment): boolean =>
  settings.isDurable && pods.length === 3;

/** Two of three replicas stop. The third runs on for a while, and then loses its disk. */
const lastDiskLost: Step = {
  name: 'last-disk-lost',
  isPossible: (it) => hasThreeDisks(it) && it.settings.expectedReplicas === 3,
  *run(deployment) {
    const [last, ...others] = deployment.random.shuffled(deployment.pods) as [Pod, ...Pod[]];
    yield* terminate(deployment, others, 2_000);
    yield 2_000;
    last.stop('power');
    deployment.site.wipe(last.address.host);
    for (const pod of others) deployment.addSuccessor(pod);
    deployment.add({ address: last.address, volume: {} });
  },
};

/** One of three replicas stops, a second dies, and the first returns. */
const crashDuringRestart: Step = {
  name: 'crash-during-restart',
  isPossible: (it) => hasThreeDisks(it) && it.settings.layout !== 'workers',
  *run(deployment) {
    const [first, second] = deployment.random.shuffled(deployment.pods) as [Pod, Pod];
    yield* terminate(deployment, [first]);
    second.stop('kill');
    deployment.addSuccessor(first);
    yield* untilServing(deployment);
    deployment.addSuccessor(second);
  },
};

/** Half of the voters crash, and are restarted or replaced. The cluster must keep its state. */
const majorityLoss: Step = {
  name: 'majority-loss',
  isPossible: ({ settings, pods }) => !settings.isDurable && pods.length > 1,
  *run(deployment) {
    const { random, voters, settings } = deployment;
    const { cluster } = voters[0]!.record!;
    const areReplaced = settings.layout === 'pods' && random.chance(0.5);
    deployment.mayLoseMajority = true;
    deployment.mayLoseWrites = voters.length > 2;
    const victims = random.shuffled(voters).slice(0, Math.ceil(voters.length / 2));
    for (const pod of victims) {
      if (areReplaced || settings.countsHosts) pod.stop('kill');
      else pod.replica.exit();
    }
    // A worker takes the first free port, which after a reload is not the one that it had.
    if (settings.countsHosts) for (const pod of victims) deployment.addSuccessor(pod);
    // The remedy that the survivors name.
    const helper = areReplaced && deployment.add({ settings: { recoverAfterMs: 5_000 } });
    yield* untilServing(deployment);
    if (!deployment.pods.every(({ record }) => record?.cluster.replaces[0] === cluster.id)) {
      throw new Violation('writesKept', 'the new cluster did not start from the survivors');
    }
    if (helper) yield* terminate(deployment, [helper]);
  },
};

/** A long partition defeats the bootstrap, or outlasts `recoverAfterMs`. */
const splitStart: Step = {
  name: 'split-start',
  isPossible: ({ settings, pods }) =>
    settings.layout === 'pods' && settings.expectedReplicas <= 3 && pods.length <= 3,
  run: split,
};

/** Only a test names it, because it needs a lease and a session of several seconds. */
export const strictOutage: Step = {
  name: 'strict-outage',
  isPossible: (it) => it.settings.leaseMs !== undefined && it.workload.outlastLease !== undefined,
  run: ({ workload }) => workload.outlastLease!(),
};

/** A simulated crash gives no sign, so a singleton is held back only after its second. */
export const BAD_JOB_STEPS = BAD_JOBS.map((name): Step => ({
  name,
  isPossible: (it) =>
    it.workload.runBadJob !== undefined &&
    // A long silence would split such a cluster.
    !(
      name === 'silent-holder' && [it, ...it.pods].some(({ settings }) => settings?.recoverAfterMs)
    ) &&
    it.tolerates(it.voters.slice(0, 1)),
  *run(deployment) {
    // A replica that has just joined must not pass for the replacement of the job's victim.
    if (deployment.random.chance(0.5)) {
      const pod = deployment.random.pick(deployment.pods);
      yield* terminate(deployment, [pod]);
      deployment.addSuccessor(pod);
      yield* untilSettled(deployment);
    }
    yield* deployment.workload.runBadJob!(name);
  },
}));

/** The steps that end alike with and without a witness. Ordinary events occur more often. */
export const COMMON_STEPS: readonly Step[] = [
  rollingDeploy,
  rollingDeploy,
  rollingRestart,
  hastyReload,
  failedRollout,
  failedRollout,
  scale,
  scale,
  replacement,
  abortedStart,
  rejectedStart,
  fullRestart,
  lastDiskLost,
  lastDiskLost,
  crashDuringRestart,
];

export const STEPS: readonly Step[] = [...COMMON_STEPS, majorityLoss, splitStart];
