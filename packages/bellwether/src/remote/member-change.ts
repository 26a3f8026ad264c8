import { isClientError, type ReconfigChange } from '@bellwether/client';
import { readZooServer } from '../common/server-line.ts';
import { UserError } from '../common/user-error.ts';
import { nameOf, type Server } from './ask-word.ts';
import { type ClusterHealth, describeOutage } from './cluster-check/cluster-health.ts';
import type { MemberList } from './cluster-check/configuration-text.ts';
import { groupObstacleTo, type RoleChange } from './cluster-check/member-verdict.ts';
import { problemsOfGroups } from './cluster-check/group-problems.ts';
import { findMembers, type ReportedMember } from './cluster-check/members-report.ts';
import { worded } from './cluster-check/wording/worded.ts';
import { NO_PEER_PORT } from './growth-steps.ts';

/** A validated membership change, with notes for the user. */
export interface MemberChange {
  readonly change: ReconfigChange;
  readonly roles: RoleChange;
  readonly notes: readonly string[];
}

/** A change that no named group prevents, with the cluster's health before it. */
export interface CheckedChange extends MemberChange {
  readonly health: ClusterHealth;
}

/** The settings of a new member. */
export interface Joining {
  /** `[address:]port` for clients. */
  readonly client: string;
  readonly learner: boolean;
  /** The member that it replaces. */
  readonly replace?: number | undefined;
}

/** Timeout of the quorum check that precedes a change. */
const CHECK_MS_MAX = 1_000;

/**
 * Plans a change of the current members, and checks it against the named groups. The server checks
 * it too, but ZooKeeper's protocol cannot carry its reason.
 *
 * @throws UserError without waiting if there is no quorum, or if a group prevents the change
 */
export async function checkedChange(
  servers: readonly Server[],
  timeoutMs: number,
  plan: (members: readonly ReportedMember[], leaving: readonly number[]) => MemberChange,
): Promise<CheckedChange> {
  const { health, report } = await findMembers(servers, Math.min(timeoutMs, CHECK_MS_MAX));
  if (health.leader === null) throw new UserError(describeOutage(health));
  const planned = plan(report?.members ?? [], stillLeaving(health));
  const obstacle = groupObstacleTo(health, planned.roles);
  if (obstacle) throw new UserError(`refused: ${obstacle.reason}\n  ${obstacle.advice}`);
  const down = health.groups?.filter(({ state }) => state === 'down') ?? [];
  const outages = problemsOfGroups(down).map((it) => `warning: ${worded(it).what}`);
  return { ...planned, notes: [...planned.notes, ...outages], health };
}

/** The removed members that still vote, because a new voter does not yet. */
export const stillLeaving = ({ nodes }: ClusterHealth): readonly number[] =>
  nodes.flatMap(({ node, phase }) => (phase === 'leaves' ? (node ?? []) : []));

/**
 * The notes of a change that was accepted, including its effect on earlier removals.
 *
 * @param after the members in the server's answer
 */
export function notesAfter(
  { notes, health, roles }: CheckedChange,
  after: MemberList | undefined,
): readonly string[] {
  const ofEarlier = stillLeaving(health)
    .filter((id) => roles.leaving?.includes(id) !== true)
    .map((id) =>
      after?.members.some((member) => member.id === id) === true
        ? `node ${id} stays a member: its removal is cancelled`
        : `node ${id} still leaves, as an earlier change decided: to keep it, add it again`,
    );
  return [...notes, ...ofEarlier];
}

/**
 * @param address the peer address
 * @throws UserError if the change is invalid
 */
export function planJoin(
  id: number,
  address: string,
  { client, learner, replace }: Joining,
  members: readonly ReportedMember[],
): MemberChange {
  const port = address.slice(address.lastIndexOf(':') + 1);
  const line = `${address}:${port}:${learner ? 'observer' : 'participant'};${client}`;
  if ('error' in readZooServer(line)) {
    throw new UserError(`--client is "${client}": use a port, or address:port`, 2);
  }
  const other = members.find((member) => nameOf(member) === address && member.id !== id);
  if (other !== undefined && other.id !== replace) {
    throw new UserError(`node ${other.id} has the address ${address}: give node ${id} its own`);
  }
  const wasVoter = members.some((it) => it.id === id && it.role === 'voter' && !it.isJoining);
  const asVoter = wasVoter
    ? 'stays a voter'
    : 'votes once it has kept up for two seconds and answers at that address';
  const then = learner ? 'is a learner' : asVoter;
  const replaced = replace === undefined ? [] : [replace];
  const notes = [
    `node ${id} is a member: it ${then}`,
    ...nonMemberNotes(replaced, members),
    ...clientNotes(replaced, members),
  ];
  const roles: RoleChange = {
    joining: [{ id, role: learner ? 'learner' : 'voter' }],
    leaving: replaced,
  };
  return { change: { joining: `server.${id}=${line}`, ...leavingOf(replaced) }, roles, notes };
}

/**
 * An unknown id is not an error: a removal may be repeated after a lost response.
 *
 * @param leaving see `stillLeaving`
 */
export function planRemoval(
  ids: readonly number[],
  members: readonly ReportedMember[],
  leaving: readonly number[],
): MemberChange {
  const unknown = nonMemberNotes(
    ids.filter((id) => !leaving.includes(id)),
    members,
  );
  const gone = `removed: ${ids.join(',')}; stop these nodes if they are still running`;
  const notes =
    unknown.length === ids.length ? unknown : [gone, ...unknown, ...clientNotes(ids, members)];
  return { change: leavingOf(ids), roles: { leaving: ids }, notes };
}

const leavingOf = (ids: readonly number[]): ReconfigChange =>
  ids.length === 0 ? {} : { leaving: ids.join(',') };

function nonMemberNotes(
  ids: readonly number[],
  members: readonly ReportedMember[],
): readonly string[] {
  const unknown = ids.filter((id) => members.every((member) => member.id !== id));
  return unknown.map((id) => `there was no node ${id}`);
}

/** Clients lose the cluster once all nodes of their connection string are gone. */
function clientNotes(ids: readonly number[], members: readonly ReportedMember[]): string[] {
  const gone = members.filter(({ id, isJoining }) => ids.includes(id) && !isJoining);
  return gone.map(
    ({ id }) =>
      `update the connection strings that name node ${id}: clients may not follow the members`,
  );
}

export function explainReconfigError(error: Error): string | undefined {
  if (isClientError(error, 'reconfigDisabled')) {
    return 'membership changes are disabled: enable them with "client: { reconfig: true }" (zoo.cfg: reconfigEnabled=true)';
  }
  if (isClientError(error, 'newConfigNoQuorum')) {
    return 'refused: a majority of the new voters is not up';
  }
  if (isClientError(error, 'reconfigInProgress')) {
    return 'refused: another change, or the move of a group, is not complete';
  }
  if (isClientError(error, 'unimplemented')) return NO_PEER_PORT;
  if (isClientError(error, 'badArguments')) {
    return 'the cluster rejected this membership: see the log of the contacted server';
  }
  return undefined;
}

/** The client port that all members have; undefined if they differ, or if one is unknown. */
export function commonClientPort(
  members: readonly Pick<ReportedMember, 'clientPort'>[],
): number | undefined {
  const [port, ...others] = new Set(members.map(({ clientPort }) => clientPort));
  return others.length === 0 ? port : undefined;
}
