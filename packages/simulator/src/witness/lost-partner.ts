import { WITNESS_LIMITS } from '@bellwether/cluster/internal';
import type { ConsensusDriver } from '@bellwether/cluster/testing';
import type { Clients } from '../application.ts';
import { commitMsOf } from '../conditions.ts';
import type { ProcessGroups } from '../groups/process-groups.ts';
import { Violation } from '../invariants/violation.ts';
import { boundsUnder } from '../liveness.ts';
import type { Network } from '../network/network.ts';
import type { SimulatedNode } from '../node/simulated-node.ts';
import type { ClusterSettings } from '../settings.ts';
import type { World } from '../world.ts';
import type { SimulatedWitness } from './simulated-witness.ts';

const POLL_MS = 20;
/** A named group may have to wait for a lease, and then for an election timeout. */
const TAKEOVER_MS = { default: 1_000, named: 3_000 };
const TAKEOVER_COMMITS = 8;

interface Parts {
  readonly network: Network;
  readonly nodes: readonly SimulatedNode[];
  readonly clients: Clients;
  readonly settings: ClusterSettings;
  readonly witness: SimulatedWitness;
}

const driversOf = ({ process }: SimulatedNode): ConsensusDriver[] =>
  process === undefined
    ? []
    : [process, ...(process.groups?.host.groups.values() ?? [])].map(({ driver }) => driver);

const leadsAlone = ({ core, leadership }: ConsensusDriver): boolean =>
  core.role === 'leader' && leadership.isServing && core.membership.voters.length === 1;

function isArmed({ takeovers, core }: ConsensusDriver, { record }: SimulatedWitness): boolean {
  const { isArmed: isReported, stamp } = takeovers.status!;
  const isCurrent = stamp?.id === record?.claims.id && stamp?.epoch === record?.claims.epoch;
  const isStable = core.membership.votersOutgoing.length === 0;
  return isReported && isCurrent && isStable && core.membershipIndex <= core.commitIndex;
}

function within(world: World, boundMs: number, what: string, isDone: () => boolean): void {
  for (const untilMs = world.nowMs + boundMs; !isDone(); world.run(world.nowMs + POLL_MS)) {
    if (world.nowMs >= untilMs)
      throw new Violation('progress', `not within ${boundMs} ms: ${what}`);
  }
}

function untilArmed({ network: { world }, nodes, witness }: Parts, groups = 0): void {
  const armMs = boundsUnder(world.conditions).calmMs + WITNESS_LIMITS.retryMsMax;
  const areArmed = (): boolean =>
    witness.isCalm &&
    nodes
      .map(driversOf)
      .every((all) => all.length > groups && all.every((it) => isArmed(it, witness)));
  within(world, armMs, 'every group is ready for a takeover', areArmed);
}

/** Exactly one of two healthy nodes must continue, in all groups. Leaves everything healed. */
export function checkLostPartner(parts: Parts): void {
  const { nodes } = parts;
  if (nodes.length !== 2 || nodes.some(({ disk }) => disk.isSpoiled)) return;
  untilArmed(parts);
  const groups = [...(nodes[0]!.process!.groups?.replicas.keys() ?? [])];
  losePartner(parts);
  if (groups.length === 0) return;
  untilArmed(parts, groups.length);
  cutBeforeOpening(parts, groups);
}

/** A node restarts, and the link fails when it votes again, but has not opened its groups. */
function cutBeforeOpening({ network, nodes, witness }: Parts, groups: readonly number[]): void {
  const { world } = network;
  const random = world.random.fork('late groups');
  const { calmMs } = boundsUnder(world.conditions);
  const [late, other] = random.shuffled(nodes) as [SimulatedNode, SimulatedNode];
  const leadsAll = (): boolean => driversOf(other).filter(leadsAlone).length > groups.length;
  const restart = (node: SimulatedNode): ProcessGroups => {
    if (node.process !== undefined) node.crash('kill');
    node.start();
    node.process!.groups!.isOpeningLate = true;
    return node.process!.groups!;
  };
  world.note(`${late.id} restarts, and opens its groups late`);
  witness.count('lateGroups');
  late.crash('kill');
  within(world, calmMs, 'the other node continues', leadsAll);
  const restarted = (random.chance(0.3) ? nodes : [late]).map(restart);
  const knowsCatalogue = restarted.length > 1 || random.chance(0.5);
  if (knowsCatalogue) for (const { host } of restarted) host.assigned = groups;
  const areVoters = (): boolean => nodes.every(({ process }) => isArmed(process!.driver, witness));
  within(world, calmMs + WITNESS_LIMITS.retryMsMax, 'both vote', areVoters);
  for (const link of network.links()) link.cut();
  if (random.chance(0.5)) network.reset(late.id, other.id);
  if (random.chance(0.3)) world.after(random.range(0, 4_000), witness.disturb('down'));
  const open = (): void => restarted.forEach((it) => (it.isOpeningLate = false));
  world.after(random.pick([0, 200, 3_000]), open);
  within(world, calmMs + 4_000, 'the node that has the groups leads them all', leadsAll);
  open();
  for (const link of network.links()) link.heal();
}

/** Takes one node away, or the link. */
function losePartner({ network, nodes, clients, settings, witness }: Parts): void {
  const { world } = network;
  const random = world.random.fork('lost partner');
  const victim = random.pick(nodes);
  // A pause stops a simulated clock, on which the default group's leases rely.
  const how = random.pick(['kill', 'power', 'cut', settings.leaseReads ? 'cut' : 'pause'] as const);
  world.note(`${victim.id} is lost: ${how}`);
  witness.count('lostPartners');
  if (how === 'cut') for (const link of network.links()) link.cut();
  else if (how === 'pause') victim.process!.consensus.pause();
  else victim.crash(how);
  for (const node of nodes) clients.press(node, 1);
  const slowMs = Math.ceil(TAKEOVER_COMMITS * commitMsOf(world.conditions));
  const survivor = () => nodes.find(({ process }) => process && leadsAlone(process.driver));
  // A fault of the safety phase may still heal the link, or start the victim.
  const isHealed = (): boolean =>
    how === 'cut'
      ? [...network.links()].some((it) => !it.isCut)
      : how !== 'pause' && victim.process !== undefined;
  within(
    world,
    TAKEOVER_MS.default + slowMs,
    'a node continues',
    () => isHealed() || survivor() !== undefined,
  );
  within(
    world,
    TAKEOVER_MS.named + slowMs,
    'it leads all groups',
    () => isHealed() || driversOf(survivor()!).every(leadsAlone),
  );
  for (const link of network.links()) link.heal();
  if (victim.process === undefined) victim.start();
  else victim.process.consensus.resume();
}
