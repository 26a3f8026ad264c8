/* The loss of one of two replicas, or of their link. */
import { WITNESS_LIMITS } from '@bellwether/cluster/internal';
import { Violation } from '../../invariants/violation.ts';
import type { Deployment } from '../deployment.ts';
import type { Pod } from '../pod.ts';
import { SILENT_LINK_MS } from '../site.ts';
import type { Step } from '../steps.ts';
import { type Script, until, untilServing, untilSettled } from '../waits.ts';
import { cutOff, isServingLeader, throughout, untilReported } from './checks.ts';

const TAKEOVER_MS = 1_000;
/** Longer than a replica waits before it replaces a silent cluster. */
const LONG_MS = 20_000;

const isPair = (it: Deployment): boolean => it.pods.length === 2 && it.isArmed;
const pairOf = ({ random, pods }: Deployment) => random.shuffled(pods) as [Pod, Pod];
const leadsAlone = (pod: Pod): boolean =>
  isServingLeader(pod) && pod.replica.core!.membership.voters.length === 1;

function* untilOneContinues(deployment: Deployment): Script {
  const { pods, world } = deployment;
  const obstacle = () => (pods.some(leadsAlone) ? undefined : 'no replica continues in time');
  yield* until(deployment, obstacle, 'progress', TAKEOVER_MS + world.conditions.roundTripMs);
  yield* untilServing(deployment, pods.filter(leadsAlone));
}

const lostPartner: Step = {
  name: 'lost-partner',
  isPossible: isPair,
  *run(deployment) {
    const [victim, survivor] = pairOf(deployment);
    const how = deployment.random.pick(['kill', 'power', 'freeze'] as const);
    deployment.spared = [survivor.replica];
    const thaw = how === 'freeze' ? victim.replica.pause('process') : undefined;
    if (how !== 'freeze') victim.stop(how);
    yield* untilOneContinues(deployment);
    if (thaw === undefined) deployment.addSuccessor(victim);
    else thaw();
  },
};

function* loseWithConnection(deployment: Deployment, victim: Pod, survivor: Pod): Script {
  deployment.witness!.killConnection(survivor.replica.name);
  victim.stop('power');
  yield* untilOneContinues(deployment);
  deployment.addSuccessor(victim);
}

/** The lost machine also ran the server of the witness to which the survivor was connected. */
const deadConnection: Step = {
  name: 'dead-connection',
  isPossible: isPair,
  *run(deployment) {
    yield* loseWithConnection(deployment, ...pairOf(deployment));
  },
};

/** The same just after the survivor was frozen, so that it must first renew the cluster's lease. */
const thawedSurvivor: Step = {
  name: 'thawed-survivor',
  isPossible: isPair,
  *run(deployment) {
    const survivor = deployment.leader!;
    const victim = deployment.pods.find((pod) => pod !== survivor)!;
    const thaw = survivor.replica.pause('process');
    yield* untilOneContinues(deployment);
    yield WITNESS_LIMITS.leaseMsMin;
    thaw();
    yield* untilSettled(deployment);
    yield* loseWithConnection(deployment, victim, survivor);
  },
};

const cutLink: Step = {
  name: 'cut-link',
  isPossible: isPair,
  *run(deployment) {
    const { pods, random, site } = deployment;
    cutOff(deployment, [random.pick(pods)]);
    yield* untilOneContinues(deployment);
    yield* throughout(random.pick([1_000, 4_000, LONG_MS]), () =>
      pods.filter(leadsAlone).length === 1
        ? undefined
        : new Violation('oneCluster', 'not exactly one replica continues'),
    );
    site.setFirewall(undefined);
  },
};

/** With disks, the stale replica waits. Without, it restarts the cluster, and reports that. */
const staleReturn: Step = {
  name: 'stale-return',
  isPossible: (it) => isPair(it) && it.settings.layout !== 'workers',
  *run(deployment) {
    const { settings, random } = deployment;
    const [stale, survivor] = pairOf(deployment);
    const thaw = stale.replica.pause('process');
    yield* untilOneContinues(deployment);
    const { network } = stale.replica.cluster!;
    const [id, lostId] = [stale.record!.id, survivor.record!.id];
    survivor.stop('power');
    if (settings.isDurable && random.chance(0.5)) stale.replica.exit();
    else thaw();
    // The connection to a machine without power times out.
    deployment.world.after(SILENT_LINK_MS, () => network.transportOf(id)?.breakConnection(lostId));
    if (settings.isDurable) {
      yield* untilReported(
        deployment,
        [stale],
        /continued alone.*witness\.md#when-a-replica-waits/,
      );
      yield* throughout(random.pick([1_000, LONG_MS]), () =>
        isServingLeader(stale) ? new Violation('writesKept', 'a stale replica leads') : undefined,
      );
    } else {
      deployment.allowLoss();
      yield* untilReported(deployment, [stale], /CLUSTER_RESTARTED.*may be lost/);
    }
    deployment.addSuccessor(survivor);
  },
};

/** A replica starts on a copy from its time alone, and reaches neither its partner nor the witness. */
const oldSurvivor: Step = {
  name: 'old-survivor',
  isPossible: (it) => isPair(it) && it.settings.isDurable && it.settings.layout !== 'workers',
  *run(deployment) {
    const { site, witness } = deployment;
    const [restored, partner] = pairOf(deployment);
    const disk = restored.volume!.disk!;
    const thaw = partner.replica.pause('process');
    yield* untilOneContinues(deployment);
    const image = disk.image();
    thaw();
    yield* untilSettled(deployment);
    const end = witness!.disturb('down', [restored.replica.name]);
    restored.replica.exit();
    disk.mount(image);
    cutOff(deployment, [restored]);
    yield* untilOneContinues(deployment);
    yield* untilReported(deployment, [restored], /cannot check that its disk/);
    yield* throughout(3_000, () =>
      isServingLeader(restored) ? new Violation('oneCluster', 'an old disk serves') : undefined,
    );
    site.setFirewall(undefined);
    yield* untilServing(deployment);
    end();
  },
};

const twoCopies: Step = {
  name: 'two-copies',
  isPossible: ({ pods, settings }) => pods.length === 2 && settings.minCopies === 2,
  *run(deployment) {
    const { pods, random, site } = deployment;
    cutOff(deployment, [random.pick(pods)]);
    yield* throughout(4_000, () =>
      pods.some(leadsAlone) ? new Violation('writesKept', 'writes have one copy') : undefined,
    );
    // A replica that has left may keep a third vote, and the obstacle is then the majority.
    const isPair = pods[0]!.replica.node?.process?.driver.core.membership.voters.length !== 3;
    yield* untilReported(deployment, pods, isPair ? /minCopies/ : /2 of its 3 voters cannot be/);
    site.setFirewall(undefined);
  },
};

export const PAIR_STEPS: readonly Step[] = [
  lostPartner,
  deadConnection,
  thawedSurvivor,
  cutLink,
  staleReturn,
  oldSurvivor,
  twoCopies,
];
