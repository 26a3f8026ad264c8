import { presentAtBootstrap } from '@bellwether/cluster/internal';
import type { Script } from '../event-loops.ts';
import { type InvariantName, Violation } from '../invariants/violation.ts';
import type { Deployment } from './deployment.ts';
import type { Pod } from './pod.ts';

export type { Script };

/** Bounds a wait. A bootstrap beside addresses that refuse takes longest. */
const WAIT_MS_MAX = 60_000;
const POLL_MS = 100;
/** The operator acts after the replicas have had this long to report a lost majority. */
const OPERATOR_MS = 4_000;
/** Long enough for a takeover, even after a lost request. */
const WITNESS_OPERATOR_MS = 15_000;

/** Runs until `obstacle` returns undefined. */
export function* until(
  deployment: Deployment,
  obstacle: () => string | undefined,
  invariant: InvariantName = 'progress',
  waitMsMax = WAIT_MS_MAX,
): Script {
  const { world } = deployment;
  let endMs = world.nowMs + waitMsMax;
  let stuckMs = 0;
  for (let reason = obstacle(); reason !== undefined; reason = obstacle()) {
    if (world.nowMs >= endMs) throw new Violation(invariant, reason);
    yield POLL_MS;
    emptyUnusedDisks(deployment);
    stuckMs = needsOperator(deployment) ? stuckMs + POLL_MS : 0;
    if (stuckMs !== (deployment.witness ? WITNESS_OPERATOR_MS : OPERATOR_MS)) continue;
    restartAll(deployment);
    endMs = world.nowMs + waitMsMax;
  }
}

/** The operator empties the disk of a founder whose cluster was replaced before it served. */
function emptyUnusedDisks({ pods, witness }: Deployment): void {
  for (const { replica, volume } of pods) {
    if (volume?.record?.start !== 'founds') continue;
    if (replica.problem?.includes('has replaced this one') !== true) continue;
    witness!.count('emptiedDisks');
    replica.exit();
    delete volume.record;
    delete volume.disk;
  }
}

/** True if a majority is lost, and the survivors have no way to be sure of that. */
function needsOperator(deployment: Deployment): boolean {
  const { pods, settings, mayLoseMajority, hasFault } = deployment;
  if (!mayLoseMajority || hasFault || !deployment.hasLostMajority) return false;
  const recorded = deployment.witness?.record;
  if (recorded?.isDurable === true && recorded.index > 0) return true;
  if (pods.every(({ record }) => record === undefined)) return areTooFew(deployment);
  if (settings.hasWitness === true) return false;
  if (settings.isDurable) return true;
  if ([settings, ...pods.map((it) => it.settings)].some((it) => it?.recoverAfterMs)) return false;
  const hosts = pods.map(({ address }) => address.host);
  return pods.some(({ replica: { node, core } }) => {
    const { members = [], leaving = [] } = node?.process?.driver.membership.members ?? {};
    const { voters = [], votersOutgoing = [] } = core?.membership ?? {};
    return [...members, ...leaving].some(
      ({ id, host }) => [...voters, ...votersOutgoing].includes(id) && !hosts.includes(host),
    );
  });
}

/** True after a scale-down to fewer replicas than a new cluster needs. */
const areTooFew = ({ pods, settings }: Deployment): boolean =>
  pods.length < presentAtBootstrap(settings);

function restartAll(deployment: Deployment): void {
  const { world, pods, site } = deployment;
  world.note('the operator restarts all replicas without their data');
  for (const { replica, volume = {} } of pods) {
    replica.exit();
    delete volume.record;
    delete volume.disk;
  }
  site.wipe();
  deployment.witness?.count('operatorRestarts');
  if (deployment.settings.isDurable) deployment.witness?.delete();
  deployment.succession?.onExplained();
  while (areTooFew(deployment)) deployment.add();
}

const notReady = (pods: readonly Pod[]): string | undefined =>
  pods.map(({ replica: { name, problem } }) => problem && `${name}: ${problem}`).find(Boolean);

export function untilReady(deployment: Deployment, pods: readonly Pod[]): Script {
  return until(deployment, () => notReady(pods));
}

export function untilEnded(deployment: Deployment, pods: readonly Pod[]): Script {
  return until(deployment, () => {
    const running = pods.find(({ hasEnded }) => !hasEnded);
    return running && `${running.replica.name} has not left`;
  });
}

/** Waits until these pods, or all, are ready, and their programs make progress. */
export function* untilServing(deployment: Deployment, given?: readonly Pod[]): Script {
  let stuck: (() => string | undefined) | undefined;
  yield* until(deployment, () => {
    const pods = given ?? deployment.pods;
    const problem = notReady(pods);
    if (problem !== undefined) stuck = undefined;
    else stuck ??= deployment.workload.watchProgress(pods.map(({ replica }) => replica));
    return problem ?? stuck?.();
  });
}

/** Waits for one cluster that serves on all replicas, and has the voters that it should. */
export function* untilSettled(deployment: Deployment): Script {
  yield* until(deployment, () => (deployment.hasFault ? 'a fault does not end' : undefined));
  yield* untilServing(deployment);
  yield* until(deployment, () => unsettled(deployment), 'convergence');
  yield* until(deployment, () => unspread(deployment) ?? unsettled(deployment), 'votesSpread');
  yield* until(deployment, () => unrecorded(deployment), 'convergence');
  for (const { invariants } of deployment.clusters.values()) invariants.checkEverything();
  deployment.world.note('settled');
}

function unsettled({ pods, leader, voters: live, settings }: Deployment): string | undefined {
  if (new Set(pods.map(({ record }) => record?.cluster.id)).size > 1) return 'two clusters';
  const driver = leader?.replica.node?.process?.driver;
  const members = driver?.membership.members?.members;
  if (driver === undefined || members === undefined) return 'there is no leader';
  const ids = pods.map(({ record }) => record?.id);
  if (!ids.every((id) => members.some((it) => it.id === id))) return 'a replica is not a member';
  if (!settings.isDurable && members.length > ids.length) return 'a member is gone';
  const { voters, votersOutgoing } = driver.core.membership;
  const isReached = members.every(({ id, role }) => voters.includes(id) === (role === 'voter'));
  const hasFive = ids.length >= settings.maxVoters && settings.layout !== 'workers';
  const wanted = hasFive ? settings.maxVoters : Math.min(3, ids.length);
  const hasSpare = voters.length > live.length && live.length < ids.length;
  const isSettled = isReached && live.length >= wanted && votersOutgoing.length === 0 && !hasSpare;
  const roles = members.map(({ id, role, note }) => `${id} ${role} ${note}`).join();
  return isSettled ? notReady(pods) : `the voters are ${voters.join()}; the plan is ${roles}`;
}

/** The witness, if any, must have the cluster's record, and two voters must be able to use it. */
function unrecorded(deployment: Deployment): string | undefined {
  const { witness, world, pods, leader, settings } = deployment;
  if (witness === undefined) return undefined;
  const { record, calmMs } = witness;
  if (world.nowMs < calmMs) return 'the witness is never idle';
  if (!record || record.cluster !== leader?.record?.cluster.id) return 'the cluster has no record';
  const isInformed = pods.every(({ replica: { node } }) => {
    const driver = node?.process?.driver;
    const { id, epoch } = driver?.takeovers.status?.stamp ?? record.claims;
    return driver?.witness.isReady && id === record.claims.id && epoch === record.claims.epoch;
  });
  if (!isInformed) return 'a replica does not know the record';
  const isLinked = pods.every(({ replica: { node } }) =>
    pods.every(
      (it) =>
        it.replica.node === node || node!.process!.driver.transport.isConnected(it.record!.id),
    ),
  );
  if (!isLinked) return 'two replicas are not connected';
  const needsCopies = settings.minCopies ?? (settings.isDurable && settings.expectedReplicas > 2);
  if (pods.length === 2 && !needsCopies && !deployment.isArmed) return 'the witness is not armed';
  return unsettled(deployment);
}

/** With replicas on three hosts, the loss of any host must be tolerated. */
function unspread(deployment: Deployment): string | undefined {
  const hosts = [...new Set(deployment.pods.map(({ address }) => address.host))];
  if (deployment.settings.layout !== 'workers' || hosts.length < 3) return undefined;
  const needed = hosts.find((host) => !deployment.tolerates(deployment.site.podsOn(host)));
  return needed && `${needed} has half of the votes or more`;
}
