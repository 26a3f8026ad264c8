import { digits } from '../../common/text/digits.ts';
import { type GroupHealth, type GroupMember, NOT_A_MEMBER } from './group-health.ts';
import { BLOCKED, DISK_FULL } from './node-health.ts';
import { ALL_RUNNING, anyOf, LAG_ADVICE, type Problem, withCommands } from './problem.ts';
import { REFUSAL_ADVICE } from './witness-health.ts';

/** A failed node affects all its groups alike, so one problem names several. */
const NAMES_MAX = 10;

/** "group a", or "groups a, b and 7 more". */
export function groupNames(names: readonly string[]): string {
  const more = names.length > NAMES_MAX ? ` and ${digits(names.length - NAMES_MAX)} more` : '';
  const listed = names.slice(0, NAMES_MAX).join(', ');
  return `${names.length === 1 ? 'group' : 'groups'} ${listed}${more}`;
}

/**
 * The groups that are down, one problem for each cause.
 *
 * @param cluster while it is down itself, no group is known to be lost, and none can be removed
 */
export function groupOutages(
  groups: readonly GroupHealth[],
  cluster: 'serving' | 'down' = 'serving',
): readonly Problem[] {
  const down = groups.filter(({ state }) => state === 'down');
  const lastResort = cluster === 'serving' ? `; ${ifLost('NAME')}` : '';
  return byCause(down, (group) => [outageOf(group, lastResort)])
    .map(({ names, what, advice }) => {
      const [name = '', ...others] = names;
      return {
        what: `${groupNames(names)} ${others.length === 0 ? 'is' : 'are'} down: ${what}`,
        advice: others.length === 0 ? advice.replaceAll('NAME', name) : advice,
      };
    })
    .map(withCommands);
}

const UNASKED: Problem = {
  what: 'none of its nodes could be asked',
  advice: 'list them in --server',
};

/** The impaired replicas of groups that are not down. A silent node is reported only once. */
export function replicaProblems(groups: readonly GroupHealth[]): readonly Problem[] {
  const degraded = groups.filter(({ state }) => state === 'degraded' || state === 'unknown');
  const problemsOf = ({ state, members }: GroupHealth): readonly Problem[] => [
    ...(state === 'unknown' ? [UNASKED] : []),
    ...members.flatMap(problemsOfReplica),
  ];
  return byCause(degraded, problemsOf).map((problem) => {
    return { what: `${groupNames(problem.names)}: ${problem.what}`, advice: problem.advice };
  });
}

/** For the report of a single group, which has no problems of nodes. */
export function silentReplicas({ members }: GroupHealth): readonly Problem[] {
  return members
    .filter((member) => member.state === 'silent' && member.reason !== NOT_A_MEMBER)
    .map(({ node, reason }) => ({
      what: `node ${node} does not answer${reason === null ? '' : `: ${reason}`}`,
      advice: 'start it, or check its machine, network and log',
    }));
}

function byCause(
  groups: readonly GroupHealth[],
  problemsOf: (group: GroupHealth) => readonly Problem[],
): readonly (Problem & { readonly names: readonly string[] })[] {
  const causes = new Map<string, Problem & { readonly names: string[] }>();
  for (const group of groups) {
    for (const problem of problemsOf(group)) {
      const key = `${problem.what}\n${problem.advice}`;
      const cause = causes.get(key) ?? { ...problem, names: [] };
      causes.set(key, cause);
      cause.names.push(group.name);
    }
  }
  return [...causes.values()];
}

export const ifLost = (group: string): string =>
  'if the group is lost for good, back up any surviving copy (docs/operating/recovery.md), then ' +
  `run "bellwether groups remove ${group} --yes" as a super user`;

const SEE_LOG = 'if the node just started, wait; otherwise check its log';

export const BLOCKED_ADVICE = 'waiting does not help: see docs/operating/recovery.md';

export function adviceOn(waiting: GroupMember | undefined): string {
  if (waiting?.reason === DISK_FULL) return 'free space on that disk, or enlarge it';
  return waiting?.reason === BLOCKED ? BLOCKED_ADVICE : SEE_LOG;
}

function outageOf(
  { members, voters, votersAlive, tolerance, refusal }: GroupHealth,
  lastResort: string,
): Problem {
  if (refusal !== undefined) return { what: refusal, advice: REFUSAL_ADVICE };
  const alive = `${votersAlive} of ${voters} voters up`;
  const voting = members.filter(({ role }) => role === 'voter');
  if (tolerance >= 0) {
    const waiting = voting.find(({ state, reason }) => state === 'waiting' && reason !== null);
    const what = waiting === undefined ? `no leader, though ${alive}` : notServing(waiting);
    return { what, advice: adviceOn(waiting) };
  }
  const silent = voting.filter(({ state }) => state === 'silent');
  const names = (some: readonly GroupMember[]): string[] => some.map(({ node }) => `node ${node}`);
  const removed = names(silent.filter(({ reason }) => reason === NOT_A_MEMBER)).join(' and ');
  if (removed === '') {
    const advice =
      silent.length === 0 ? ALL_RUNNING : `start ${anyOf(-tolerance, names(silent))}${lastResort}`;
    return { what: `no quorum, ${alive}`, advice };
  }
  return {
    what: `no quorum without ${removed}, which the cluster has removed`,
    advice: `add ${removed} again with "bellwether members add ID HOST:PORT --client PORT", then move the group${lastResort}`,
  };
}

const notServing = ({ node, reason }: GroupMember): string =>
  `node ${node} is not serving: ${reason ?? 'it has no leader'}`;

function problemsOfReplica(member: GroupMember): readonly Problem[] {
  const { node, state, behind, reason } = member;
  if (state === 'waiting') return [{ what: notServing(member), advice: adviceOn(member) }];
  if (reason === NOT_A_MEMBER) {
    const advice = 'keep it running until the group has removed it too';
    return [{ what: `node ${node} has left the cluster, but not the group`, advice }];
  }
  return (behind ?? 0) > 0 ? [{ what: `node ${node} lags`, advice: LAG_ADVICE }] : [];
}
