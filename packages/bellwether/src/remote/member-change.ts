import { isClientError, type ReconfigChange } from '@bellwether/client';
import { readZooServer } from '../common/server-line.ts';
import { UserError } from '../common/user-error.ts';
import { nameOf, type Server } from './ask-word.ts';
import { whyDown } from './cluster-check/cluster-health.ts';
import { findMembers, type ReportedMember } from './cluster-check/members-report.ts';

/** A change of the members that is allowed, and what is to be said of it. */
export interface MemberChange {
  readonly change: ReconfigChange;
  readonly notes: readonly string[];
}

/** How a node becomes a member. */
export interface Joining {
  /** `[address:]port` for clients. */
  readonly client: string;
  readonly learner: boolean;
  /** The member whose place it takes. */
  readonly replace?: number | undefined;
}

/** Before a change: for the members to say whether there is anybody who decides. */
const LOOK_MS_MAX = 1_000;

/** @throws UserError at once when the cluster can't decide anything */
export async function deciders(
  servers: readonly Server[],
  timeoutMs: number,
): Promise<readonly ReportedMember[]> {
  const { health, report } = await findMembers(servers, Math.min(timeoutMs, LOOK_MS_MAX));
  if (health.status === 'down') throw new UserError(whyDown(health));
  return report?.members ?? [];
}

/**
 * @param address for the other nodes
 * @throws UserError when it can't be, with what to do about it
 */
export function memberJoins(
  id: number,
  address: string,
  { client, learner, replace }: Joining,
  members: readonly ReportedMember[],
): MemberChange {
  const port = address.slice(address.lastIndexOf(':') + 1);
  const line = `${address}:${port}:${learner ? 'observer' : 'participant'};${client}`;
  if ('mistake' in readZooServer(line)) {
    throw new UserError(`--client is "${client}": write a port, or address:port`, 2);
  }
  const other = members.find((member) => nameOf(member) === address && member.id !== id);
  if (other !== undefined && other.id !== replace) {
    throw new UserError(`node ${other.id} has the address ${address}: give node ${id} its own`);
  }
  const then = learner ? 'learns' : 'votes once it has kept up for two seconds';
  const replaced = replace === undefined ? [] : [replace];
  const notes = [`node ${id} is a member: it ${then}`, ...strangersIn(replaced, members)];
  return { change: { joining: `server.${id}=${line}`, ...leavingOf(replaced) }, notes };
}

/** Whoever is gone already is no mistake: a removal may be repeated when its answer was lost. */
export function membersLeave(
  ids: readonly number[],
  members: readonly ReportedMember[],
): MemberChange {
  const strangers = strangersIn(ids, members);
  const gone = `not a member any more: ${ids.join(',')}; stop what still runs`;
  const notes = strangers.length === ids.length ? strangers : [gone, ...strangers];
  return { change: leavingOf(ids), notes };
}

const leavingOf = (ids: readonly number[]): ReconfigChange =>
  ids.length === 0 ? {} : { leaving: ids.join(',') };

/** A sentence for each that is no member. */
function strangersIn(
  ids: readonly number[],
  members: readonly ReportedMember[],
): readonly string[] {
  const strangers = ids.filter((id) => members.every((member) => member.id !== id));
  return strangers.map((id) => `there was no node ${id}`);
}

/** Why the cluster refuses other members, where that has words of its own. */
export function whyMembersStay(error: Error): string | undefined {
  if (isClientError(error, 'reconfigDisabled')) {
    return 'the servers take no changes: allow them with "client: { reconfig: true }" (zoo.cfg: reconfigEnabled=true)';
  }
  if (isClientError(error, 'newConfigNoQuorum')) {
    return 'refused: of those who would vote then, no majority is alive';
  }
  if (isClientError(error, 'unimplemented'))
    return 'this server is on its own: it has no port for peers';
  if (isClientError(error, 'badArguments')) {
    return 'the cluster refuses these members: the log of the server that was asked says why';
  }
  return undefined;
}
