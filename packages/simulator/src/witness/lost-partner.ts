import { WITNESS_LIMITS } from '@bellwether/cluster/internal';
import type { ConsensusDriver } from '@bellwether/cluster/testing';
import type { Clients } from '../application.ts';
import { commitMsOf } from '../conditions.ts';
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

/**
 * Takes one of two healthy nodes away, or their link. Exactly one must continue, in all groups.
 * Leaves everything healed.
 */
export function checkLostPartner({ network, nodes, clients, settings, witness }: Parts): void {
  if (nodes.length !== 2 || nodes.some(({ disk }) => disk.isSpoiled)) return;
  const { world } = network;
  const random = world.random.fork('lost partner');
  const armMs = boundsUnder(world.conditions).calmMs + WITNESS_LIMITS.retryMsMax;
  const areArmed = (): boolean =>
    witness.isCalm && nodes.flatMap(driversOf).every((it) => isArmed(it, witness));
  within(world, armMs, 'every group is ready for a takeover', areArmed);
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
