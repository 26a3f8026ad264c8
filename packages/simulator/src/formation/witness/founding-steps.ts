/* Situations in which a replica wants to start a cluster. */
import { Violation } from '../../invariants/violation.ts';
import { TROUBLES } from '../../witness/simulated-witness.ts';
import type { Deployment } from '../deployment.ts';
import type { Pod } from '../pod.ts';
import { rollingDeploy, type Step } from '../steps.ts';
import { type Script, until, untilEnded, untilServing } from '../waits.ts';
import { cutOff, namesOf } from './checks.ts';

const HOUR_MS = 3_600_000;
/** Longer than every wait of a replica that hears of no cluster. */
const PATIENCE_MS = 28_000;

const isDiskless = ({ settings }: Deployment): boolean => !settings.isDurable;
const hasDns = ({ settings }: Deployment): boolean => settings.layout === 'pods';

/** Starts a successor of each pod. On new machines, the clocks may be hours behind. */
function replace(deployment: Deployment, pods: readonly Pod[]): readonly Pod[] {
  deployment.site.setClocksBack(deployment.random.pick([0, 1, 8]) * HOUR_MS);
  return pods.map((pod) => deployment.addSuccessor(pod));
}

function* untilReplaced(deployment: Deployment, pods: readonly Pod[], id: string): Script {
  const isOld = ({ record }: Pod): boolean => record?.cluster.id === id;
  yield* until(deployment, () => (pods.some(isOld) ? `${id} is not replaced` : undefined));
  yield* untilServing(deployment, pods);
}

/** Stops the next replica that bootstraps, between its two writes to the witness. */
export function* interruptFounder(deployment: Deployment): Script {
  const { random, site, settings, clusters } = deployment;
  const known = new Set(clusters.keys());
  const find = () => deployment.pods.find(({ record }) => record && !known.has(record.cluster.id));
  yield* until(deployment, () => (find() ? undefined : 'no replica bootstraps'));
  const founder = find()!;
  const end = deployment.witness!.disturb(random.pick(['down', 'unsure']), namesOf([founder]));
  deployment.allowLoss('cutOff');
  yield random.range(0, 3_000);
  if (random.chance(0.7)) founder.replica.exit();
  if (settings.layout === 'pods' && random.chance(0.6)) {
    cutOff(deployment, [founder]);
    site.isListedFor = (_asker, pod) => pod !== founder;
    yield PATIENCE_MS;
  }
  end();
  site.isListedFor = undefined;
  site.setFirewall(undefined);
}

/** Disturbs the first start: each side of a partition may find only itself in DNS. */
export function* confuseStart(deployment: Deployment): Script {
  const { random, pods, site, witness } = deployment;
  const inside = pods.filter(() => random.chance(0.5));
  if (random.chance(0.7)) cutOff(deployment, inside);
  site.isListedFor = random.pick<typeof site.isListedFor>([
    (asker, pod) => asker === pod,
    (asker, pod) => inside.includes(asker) === inside.includes(pod),
    () => random.chance(0.5),
  ]);
  const end = witness!.disturb(random.pick(['slow', 'unsure', 'flaky'] as const));
  yield random.range(0, 8_000);
  end();
  yield random.pick([2_000, 6_000, 16_000]);
  site.isListedFor = undefined;
  site.setFirewall(undefined);
}

/** New replicas cannot reach a healthy cluster, which may have lost its witness. */
const hiddenCluster: Step = {
  name: 'hidden-cluster',
  isPossible: hasDns,
  *run(deployment) {
    const { pods: old, site, random, settings, witness } = deployment;
    const inside = Array.from({ length: settings.expectedReplicas }, () => deployment.add());
    deployment.spared = old.map(({ replica }) => replica);
    const lacksWitness = random.chance(0.5);
    if (lacksWitness) witness!.disturb('down', namesOf(old));
    if (lacksWitness && !settings.isDurable) site.setFirewall({ inside, rejects: [] });
    else {
      cutOff(deployment, inside);
      site.isListedFor = (asker, pod) => inside.includes(asker) === inside.includes(pod);
    }
    yield PATIENCE_MS;
    witness!.heal();
    site.isListedFor = undefined;
    site.setFirewall(undefined);
    for (const pod of inside.slice(1)) pod.stop('kill');
  },
};

const lostMajority: Step = {
  name: 'lost-majority',
  isPossible: (it) => isDiskless(it) && it.voters.length > 2,
  *run(deployment) {
    const { random, voters, pods } = deployment;
    const { id } = voters[0]!.record!.cluster;
    const lost = random.shuffled(voters).slice(0, Math.ceil(voters.length / 2));
    const survivors = pods.filter((pod) => !lost.includes(pod));
    deployment.allowLoss();
    for (const pod of lost) pod.stop(random.pick(['kill', 'power']));
    yield 1_000;
    const applied = survivors.map(({ replica }) => replica.core!.appliedIndex);
    const best = survivors.filter((_, at) => applied[at] === Math.max(...applied));
    for (const pod of lost) deployment.addSuccessor(pod);
    yield* untilReplaced(deployment, deployment.pods, id);
    if (best.some(({ record }) => record?.start === 'founds')) return;
    throw new Violation('writesKept', 'the new cluster did not start from the best survivor');
  },
};

const lostFounder: Step = {
  name: 'lost-founder',
  isPossible: (it) => isDiskless(it) && it.voters.length > 2,
  *run(deployment) {
    deployment.allowLoss();
    for (const { replica } of deployment.voters.slice(1)) replica.exit();
    yield* interruptFounder(deployment);
  },
};

/** The replicas change during an outage of the witness, so that the record names none of them. */
function* outdateRecord(deployment: Deployment): Script {
  const { random, pods, witness } = deployment;
  const end = witness!.disturb('down');
  if (pods.length > 1 && random.chance(0.5)) {
    deployment.allowLoss();
    for (const { replica } of pods.slice(1)) replica.exit();
    yield* untilReplaced(deployment, pods, pods[0]!.record!.cluster.id);
  } else yield* rollingDeploy.run(deployment);
  witness!.disturb('down', namesOf(deployment.pods));
  end();
}

const lostCluster: Step = {
  name: 'lost-cluster',
  isPossible: isDiskless,
  *run(deployment) {
    const { random, pods, witness, succession } = deployment;
    const how = random.pick(['terminate', 'kill', 'power'] as const);
    deployment.allowLoss();
    if (how === 'terminate') succession!.onExplained();
    for (const pod of pods) pod.stop(how);
    yield* untilEnded(deployment, pods);
    replace(deployment, pods);
    if (random.chance(0.6)) return;
    yield random.range(5_000, 18_000);
    const end = witness!.disturb(random.pick(TROUBLES));
    yield random.range(0, 5_000);
    end();
  },
};

/** The orchestrator gives up all replicas, which are only frozen or cut off, and later return. */
const zombieCluster: Step = {
  name: 'zombie-cluster',
  isPossible: (it) => isDiskless(it) && hasDns(it),
  *run(deployment) {
    const { random, site, witness, settings } = deployment;
    if (settings.dnsLagMsMax <= 500 && random.chance(0.35)) yield* outdateRecord(deployment);
    const old = deployment.pods;
    const { id } = old[0]!.record!.cluster;
    const what = random.pick(['process', 'loop', undefined] as const);
    const thaws = what === undefined ? [] : old.map(({ replica }) => replica.pause(what));
    deployment.allowLoss('cutOff');
    if (what === undefined || random.chance(0.3)) witness!.disturb('silent', namesOf(old));
    if (what === undefined || random.chance(0.3)) site.setFirewall({ inside: old, rejects: [] });
    site.isListedFor = (_asker, pod) => !old.includes(pod);
    yield* untilServing(deployment, replace(deployment, old));
    for (const thaw of thaws) thaw();
    if (what !== undefined && random.chance(0.5)) site.isListedFor = undefined;
    yield random.range(1_000, 8_000);
    site.isListedFor = undefined;
    site.setFirewall(undefined);
    witness!.heal();
    yield* untilReplaced(deployment, deployment.pods, id);
    for (const pod of old) pod.stop('terminate');
    yield* untilEnded(deployment, old);
  },
};

/** The side that could continue has no witness, so it must stop before the other replaces it. */
const strandedMajority: Step = {
  name: 'stranded-majority',
  isPossible: (it) => isDiskless(it) && it.pods.length > 1 && it.settings.minCopies === undefined,
  *run(deployment) {
    const { random, pods, site, witness } = deployment;
    const [outsider, ...others] = random.shuffled(pods) as [Pod, ...Pod[]];
    const { id } = outsider.record!.cluster;
    deployment.allowLoss('cutOff');
    const end = witness!.disturb('down', namesOf([outsider]));
    // A worker that cannot hear its own host is not awaited, so it must leave the cluster alone.
    const hasNeighbours =
      deployment.settings.countsHosts && site.podsOn(outsider.address.host).length > 1;
    // Like a new replica, it would take lasting refusals for the end of the others.
    if (hasNeighbours) site.setFirewall({ inside: [outsider], rejects: [] });
    else cutOff(deployment, [outsider]);
    // DNS may omit the outsider just when the others remove it from their members.
    if (hasDns(deployment) && random.chance(0.3)) {
      site.isListedFor = (_asker, pod) => pod !== outsider;
      yield 10_000;
      site.isListedFor = undefined;
      yield 5_000;
    }
    yield random.pick([2_000, 10_000]);
    end();
    witness!.disturb(random.pick(['down', 'silent', 'readOnly'] as const), namesOf(others));
    if (hasNeighbours) yield 30_000;
    else yield* untilReplaced(deployment, [outsider], id);
    if (random.chance(0.5)) witness!.heal();
    else site.setFirewall(undefined);
    yield 2_000;
    witness!.heal();
    site.setFirewall(undefined);
  },
};

export const FOUNDING_STEPS: readonly Step[] = [
  hiddenCluster,
  lostMajority,
  lostFounder,
  lostCluster,
  zombieCluster,
  strandedMajority,
];
