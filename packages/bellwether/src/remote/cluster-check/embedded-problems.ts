/* The problems of a cluster inside a program, which has no client ports, commands or zoo.cfg. */
import type { Findings } from './cluster-health.ts';
import { type GroupHealth, type GroupMember, NOT_OPENED } from './group-health.ts';
import { adviceOn } from './group-problems.ts';
import { ALL_RUNNING, anyOf, IF_DATA_IS_LOST, LAG_ADVICE, type Problem } from './problem.ts';
import { problemsOf } from './problems.ts';
import { REFUSAL_ADVICE } from './witness-health.ts';

/** The names of an application's replicas, by node id. */
export type ReplicaNames = Readonly<Record<number, string>>;

/** A failed node affects all its groups alike. */
const GROUPS_NAMED_MAX = 20;

export const groupTitle = ({ kind, name }: Pick<GroupHealth, 'kind' | 'name'>): string =>
  `${kind === 'sqlite' ? 'database' : 'group'} "${name}"`;

/** @param names undefined outside an application */
export function embeddedProblems(findings: Findings, names: ReplicaNames | undefined): Problem[] {
  const { nodes, quorum, links, groups, isServing } = findings;
  const ofGroups = (some: readonly GroupHealth[]): readonly Problem[] =>
    some.flatMap((group) => problemsOfGroup(group, findings)).slice(0, GROUPS_NAMED_MAX);
  const outages = ofGroups(groups.filter(({ state }) => state === 'down'));
  const [divergence] = nodes.flatMap(({ answer }) => answer?.view?.divergence ?? []);
  return [
    ...(divergence ? [{ what: divergence.message, advice: divergence.advice }] : []),
    ...problemsOf(nodes, quorum, outages, links),
    ...(isServing ? ofGroups(groups.filter(({ state }) => state !== 'down')) : []),
  ].map((problem) => worded(problem, names));
}

/** The problems of one group, including its silent members. */
export function problemsOfOneGroup(
  group: GroupHealth,
  findings: Findings,
  names: ReplicaNames | undefined,
): Problem[] {
  const silent = findings.nodes.filter(({ health: { node, state } }) => {
    return state === 'silent' && group.members.some((member) => member.node === node);
  });
  return [...problemsOfGroup(group, findings), ...problemsOf(silent, group, [], [])].map(
    (problem) => worded(problem, names),
  );
}

const worded = ({ what, advice, embeddedAdvice }: Problem, names: ReplicaNames | undefined) => ({
  what: withNames(what, names),
  advice: withNames(embeddedAdvice ?? advice.replace(SERVER_REMEDY, ''), names),
});

/** The consensus words the state of a repair, and a peer of any release may send it. */
const SERVER_REMEDY = /stop all nodes and run `bellwether recover` [^,]*, or /;

/** The word and its ids, but not a part of a path, a host name or a quoted name. */
const NODES = /(?<=^|[ (])node(s?)(?: (\d+(?:(?:, | and )\d+)*)\b|(?=$|[ ,;']|[.:] ))/g;

/** Replaces "node 3" with "replica web-1". */
export function withNames(text: string, names: ReplicaNames | undefined): string {
  if (names === undefined) return text;
  return text.replaceAll(NODES, (_, plural: string, ids: string | undefined) => {
    const named = ids?.replaceAll(/\d+/g, (id) => names[Number(id)] ?? id);
    return named === undefined ? `replica${plural}` : `replica${plural} ${named}`;
  });
}

function problemsOfGroup(group: GroupHealth, { nodes, quorum }: Findings): readonly Problem[] {
  const { name, members, state, divergence } = group;
  const title = groupTitle(group);
  const unusable = nodes.flatMap(({ health: { node }, answer }) => {
    const problem = answer?.groups?.find((it) => it.name === name)?.problem;
    const advice = 'it is not ready: check its log, and restart it';
    return problem === undefined ? [] : [{ node, what: `on node ${node}, ${problem}`, advice }];
  });
  if (members.length === 0) {
    const advice = `start a release that opens it, or discard its data with app.removeGroup('${name}')`;
    return [...unusable, { what: `${title} is not open on any running node`, advice }];
  }
  if (state === 'down') return [...unusable, outageOf(group)];
  const others = members.filter(({ node }) => !unusable.some((it) => it.node === node));
  return [
    ...unusable,
    ...(divergence
      ? [{ what: `in ${title}, ${divergence.message}`, advice: divergence.advice }]
      : []),
    ...others.flatMap((member) => problemsOfMember(title, member)),
    ...fewCopies(group, quorum.toleranceMax),
  ];
}

function outageOf(group: GroupHealth): Problem {
  const { members, voters, votersAlive, tolerance, refusal } = group;
  const what = `${groupTitle(group)} has no leader: ${votersAlive} of ${voters} voters up`;
  if (refusal !== undefined) return { what: `${what}, and ${refusal}`, advice: REFUSAL_ADVICE };
  const voting = members.filter(({ role }) => role === 'voter');
  if (tolerance >= 0)
    return {
      what,
      advice: adviceOn(voting.find(({ state, reason }) => state === 'waiting' && reason !== null)),
    };
  const absent = voting.filter(({ state }) => state === 'silent').map(({ node }) => `node ${node}`);
  if (absent.length === 0) return { what, advice: ALL_RUNNING };
  const which = anyOf(-tolerance, absent);
  return {
    what,
    advice: `start ${which} with the same data directory and a release that opens it. ${IF_DATA_IS_LOST}`,
  };
}

function problemsOfMember(title: string, member: GroupMember): readonly Problem[] {
  const { node, role, state, behind, reason } = member;
  if (reason === NOT_OPENED && role === 'voter') {
    const what = `${title} lacks the vote of node ${node}, which runs without opening it`;
    return [{ what, advice: 'run a release that opens it there' }];
  }
  if (state === 'waiting') {
    const what = `${title} does not serve on node ${node}: ${reason ?? 'it has no leader'}`;
    return [{ what, advice: adviceOn(member) }];
  }
  return (behind ?? 0) > 0 ? [{ what: `${title} lags on node ${node}`, advice: LAG_ADVICE }] : [];
}

function fewCopies(group: GroupHealth, clusterToleranceMax: number): readonly Problem[] {
  if (!lacksCopies(group, clusterToleranceMax)) return [];
  const { voters, toleranceMax } = group;
  const copies = voters === 1 ? '1 copy' : `${voters} copies`;
  const effect = toleranceMax === 0 ? 'and tolerates no failure' : 'too few for minCopies';
  const advice = 'open it on more nodes; during a deploy, wait for it to finish';
  return [{ what: `${groupTitle(group)} has only ${copies}, ${effect}`, advice }];
}

/** Whether too few replicas open an application's group. A host's groups are placed on purpose. */
export function lacksCopies(group: GroupHealth, clusterToleranceMax: number): boolean {
  const { voters, votersWanted, toleranceMax } = group;
  if (votersWanted === undefined) return false;
  return voters < votersWanted || (toleranceMax === 0 && clusterToleranceMax > 0);
}
