import type { ServerAnswer } from '../server-answer.ts';
import { backupProblems } from './backup-problems.ts';
import { type BadLink, linkProblem } from './bad-links.ts';
import { divergence, lastingOutage, repairs, twoHistories } from './data-problems.ts';
import { expiryProblems, keyFileProblems } from './expiries.ts';
import type { GroupHealth } from './group-health.ts';
import { groupProblems, mergeGroups } from './group-problems.ts';
import { type ExaminedNode, isServingNode, type NodeHealth } from './node-health.ts';
import { informantAmong } from './observation.ts';
import type { Finding, Subject } from './problem.ts';
import type { Quorum } from './quorum.ts';
import { isAbsent, reasonOf } from './reasons.ts';
import { resourceProblems } from './resource-problems.ts';
import { withoutSymptoms } from './symptoms.ts';
import { witnessProblems } from './witness-health.ts';
import { isHarmless, occupiedAddresses, wrongAddresses } from './wrong-addresses.ts';

/** What a check has learned. The quorum is the default group's. */
interface Examination {
  readonly nodes: readonly ExaminedNode[];
  /** Also those that belong to none of the nodes. */
  readonly answers: readonly ServerAnswer[];
  /** The members that run as clusters of their own. */
  readonly strays: readonly number[];
  readonly quorum: Quorum;
  readonly links: readonly BadLink[];
  readonly groups: readonly GroupHealth[];
}

/** @returns causes before their consequences, and otherwise the most severe first */
export function problemsOf(examination: Examination): readonly Finding[] {
  const { nodes } = examination;
  // Without any answer there is nothing more to report.
  if (nodes.every(({ health }) => health.state === 'silent')) return nodes.flatMap(silence);
  return mergeGroups(withoutSymptoms(findingsOf(examination)));
}

function findingsOf(examination: Examination): readonly Finding[] {
  const { nodes, answers, strays, quorum, links, groups } = examination;
  const leaders = nodes.filter(({ health }) => isLeading(health)).map(subjectOf);
  const isServing = nodes.some(({ health }) => isServingNode(health));
  const isStarting = nodes.every(
    ({ health, answer }) => health.state === 'silent' || answer?.starting !== undefined,
  );
  const views = nodes.flatMap(({ view }) => view ?? []);
  const leader = informantAmong(nodes.flatMap(({ answer }) => answer ?? []))?.view?.leader ?? null;
  const ofGroups = (some: readonly GroupHealth[]): readonly Finding[] =>
    some.flatMap((group) => groupProblems(group, { ...quorum, isServing }));
  const outages = ofGroups(groups.filter(({ state }) => state === 'down'));
  return [
    ...divergence(views),
    ...twoHistories(views, quorum),
    ...strays.map((node): Finding => {
      const hasOnlyCopy = nodes.some(({ health }) => health.node === node && isServingNode(health));
      return { code: 'runsAlone', node, hasOnlyCopy };
    }),
    ...occupiedAddresses(nodes, answers),
    ...witnessProblems(nodes, quorum),
    ...(isServing || isStarting ? [] : [leaderless(nodes, quorum)]),
    ...(isServing ? [] : lastingOutage(views)),
    ...(leaders.length > 1 ? [{ code: 'severalLeaders', leaders } as const] : []),
    ...views.flatMap(repairs),
    ...wrongAddresses(nodes).filter((it) => !isHarmless(it)),
    ...(isServing ? outages : []),
    ...nodes.flatMap((node) => [
      ...(isServing ? isolation(node, leader) : []),
      ...problemsOfNode(node),
    ]),
    ...views.flatMap(resourceProblems),
    ...links.map(linkProblem),
    ...(isServing ? [] : outages),
    ...backupProblems(views),
    ...(isServing ? ofGroups(groups.filter(({ state }) => state !== 'down')) : []),
  ];
}

const problemsOfNode = (node: ExaminedNode): readonly Finding[] => [
  ...silence(node),
  ...unreachable(node),
  ...unfinishedStart(node),
  ...nonMember(node),
  ...unimported(node),
  ...lag(node),
  ...(node.answer?.groups === undefined ? waitingGroups(node.health) : []),
  ...stalled(node),
  ...fullDisk(node),
  ...unwritableDirectory(node),
  ...keyFileProblems(subjectOf(node), node.view),
  ...expiryProblems(subjectOf(node), node.view),
];

const subjectOf = ({ health: { node, clients } }: Pick<ExaminedNode, 'health'>): Subject => ({
  node,
  clients,
});

const isLeading = ({ mode }: NodeHealth): boolean => mode === 'leader' || mode === 'standalone';

function leaderless(nodes: readonly ExaminedNode[], quorum: Quorum): Finding {
  const { voters, votersAlive, tolerance } = quorum;
  const silent = nodes
    .filter(({ health }) => health.role === 'voter' && health.state === 'silent')
    .map(subjectOf);
  return tolerance >= 0
    ? { code: 'noLeader', voters, votersAlive, silent }
    : { code: 'noQuorum', voters, votersAlive, missing: -tolerance, silent };
}

export function silence(
  examined: Pick<ExaminedNode, 'health'> & Partial<ExaminedNode>,
): readonly Finding[] {
  const { health, member, answer } = examined;
  if (health.state !== 'silent') return [];
  // An address from the member list is assumed to be correct.
  const isOfPort = member !== undefined && isAbsent(health);
  const hint = isOfPort ? undefined : answer?.failure?.advice;
  return [
    {
      code: 'nodeSilent',
      ...subjectOf(examined),
      ...reasonOf(health),
      ...(health.phase === 'joins' && { isJoining: true }),
      ...(hint !== undefined && { hint }),
    },
  ];
}

/** One of a node's two parts may work without the other. */
function unreachable(node: ExaminedNode): readonly Finding[] {
  const { health, answer, view, ignoresPeers } = node;
  const subject = subjectOf(node);
  if (view?.isConsensusSilent) return [{ code: 'nodeUnresponsive', ...subject, part: 'consensus' }];
  if (health.state !== 'heard') return [];
  if (ignoresPeers) return [{ code: 'nodeUnresponsive', ...subject, part: 'service' }];
  if (health.reasonCode === 'expired' && view === undefined) {
    return [{ code: 'certificateExpired', ...subject, daysLeft: -1 }];
  }
  // An address from the member list may be closed to this machine on purpose.
  if (answer?.failure === undefined || answer.isGiven !== true) return [];
  return [
    { code: 'nodeUnreachable', ...subject, ...reasonOf(health), hint: answer.failure.advice },
  ];
}

function unfinishedStart(node: ExaminedNode): readonly Finding[] {
  if (node.answer?.starting === undefined) return [];
  return [{ code: 'nodeStarting', ...subjectOf(node), ...reasonOf(node.health) }];
}

/** For a cluster that serves. */
function isolation(node: ExaminedNode, leader: number | null): readonly Finding[] {
  const { state, role, reasonCode } = node.health;
  const isWaiting = state === 'waiting' || (state === 'heard' && node.view?.mode === null);
  if (!isWaiting || role === null || node.answer?.starting !== undefined) return [];
  if (reasonCode === 'catchingUp' || node.view?.isCatchingUp)
    return [{ code: 'nodeCatchingUp', ...subjectOf(node) }];
  return [{ code: 'nodeLeaderless', ...subjectOf(node), leader }];
}

function nonMember(node: ExaminedNode): readonly Finding[] {
  const detail = node.view?.howToAdd;
  if (detail !== undefined) return [{ code: 'notAdded', ...subjectOf(node), detail }];
  // A node that is starting does not report its id yet.
  const isStarting = node.answer?.starting !== undefined && node.view === undefined;
  if (node.health.role !== null || node.health.state === 'silent' || isStarting) return [];
  return [{ code: 'notMember', ...subjectOf(node) }];
}

function unimported(node: ExaminedNode): readonly Finding[] {
  const directory = node.view?.unimportedData;
  if (directory === undefined || node.view?.mode === null) return [];
  return [{ code: 'unimportedData', ...subjectOf(node), directory }];
}

function lag(node: ExaminedNode): readonly Finding[] {
  const { behind } = node.health;
  return behind === null || behind === 0 ? [] : [{ code: 'nodeLags', ...subjectOf(node), behind }];
}

/** For a serving node of a release that only counts the groups that it does not serve. */
export function waitingGroups(health: NodeHealth): readonly Finding[] {
  const { state, groupsWaiting: groupCount = 0 } = health;
  if (state !== 'serving' || groupCount === 0) return [];
  return [{ code: 'groupsWaiting', ...subjectOf({ health }), groupCount }];
}

function stalled(node: ExaminedNode): readonly Finding[] {
  const stall = node.view?.stall ?? null;
  return stall === null ? [] : [{ code: 'nodeStalled', ...subjectOf(node), stall }];
}

const FREE_SHARE_MIN = 0.05;
const FREE_BYTES_ENOUGH = 10 * 1024 ** 3;

function fullDisk(node: ExaminedNode): readonly Finding[] {
  const { freeBytes = Infinity, totalBytes = 0 } = node.view?.disk ?? {};
  if (freeBytes >= Math.min(totalBytes * FREE_SHARE_MIN, FREE_BYTES_ENOUGH)) return [];
  return [{ code: 'diskNearlyFull', ...subjectOf(node), freeBytes }];
}

function unwritableDirectory(node: ExaminedNode): readonly Finding[] {
  const directory = node.view?.unwritable;
  if (directory === undefined) return [];
  return [{ code: 'directoryUnwritable', ...subjectOf(node), directory }];
}
