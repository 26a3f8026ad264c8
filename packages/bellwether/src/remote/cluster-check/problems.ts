import type { Stall } from '@bellwether/cluster/internal';
import { digits } from '../../common/text/digits.ts';
import { CLOSED, REFUSED } from '../no-answer.ts';
import { backupProblems } from './backup-problems.ts';
import { type BadLink, linkProblem } from './bad-links.ts';
import {
  hasDataProblem,
  lastingOutage,
  MAKE_ROOM,
  repairs,
  twoHistories,
} from './data-problems.ts';
import { expiryProblems, keyFileProblems } from './expiries.ts';
import {
  CATCHING_UP,
  type ExaminedNode,
  type NodeHealth,
  type Participant,
} from './node-health.ts';
import { ALL_RUNNING, anyOf, IF_DATA_IS_LOST, LAG_ADVICE, type Problem } from './problem.ts';
import type { Quorum } from './quorum.ts';
import { resourceProblems } from './resource-problems.ts';
import { witnessProblems } from './witness-health.ts';

/**
 * @param groupOutages follow the faults of the data and of the default group, which may cause them
 * @returns the problems: causes before their consequences, and otherwise the most severe first
 */
export function problemsOf(
  nodes: readonly ExaminedNode[],
  quorum: Quorum,
  groupOutages: readonly Problem[],
  links: readonly BadLink[],
): readonly Problem[] {
  const leaders = nodes.filter(({ health }) => isLeading(health));
  const isServing = nodes.some(({ health }) => health.state === 'serving');
  const isStarting = nodes.every(
    ({ health, answer }) => health.state === 'silent' || answer?.starting !== undefined,
  );
  // Without any answer there is nothing more to report.
  if (nodes.every(({ health }) => health.state === 'silent')) return nodes.flatMap(silence);
  const views = nodes.flatMap(({ answer }) => answer?.view ?? []);
  const histories = twoHistories(views, quorum);
  const isExplained =
    (quorum.tolerance >= 0 || !nodes.some(isSilentVoter)) &&
    views.some((it) => hasDataProblem(it) || it.witness?.refusal !== undefined);
  return [
    ...histories,
    ...witnessProblems(nodes, quorum),
    ...(isServing || isStarting || isExplained ? [] : [leaderless(nodes, quorum)]),
    ...(isServing ? [] : lastingOutage(views)),
    ...(leaders.length > 1 && histories.length === 0 ? [severalClusters(leaders)] : []),
    ...views.flatMap(repairs),
    ...(isServing ? groupOutages : []),
    ...nodes.flatMap((node) => [
      ...(isServing || isStarting ? [...silence(node), ...isolation(node)] : []),
      ...unfinishedStart(node),
      ...nonMember(node),
      ...unimported(node),
      ...lag(node),
      ...(node.answer?.groups === undefined ? waitingGroups(node.health) : []),
      ...stalled(node),
      ...fullDisk(node),
      ...unwritableDirectory(node),
      ...keyFileProblems(nodeName(node.health), node.answer?.view),
      ...expiryProblems(nodeName(node.health), node.answer?.view),
    ]),
    ...views.flatMap(resourceProblems),
    ...links.map(linkProblem),
    ...(isServing ? [] : groupOutages),
    ...backupProblems(views),
  ];
}

const isSilentVoter = ({ health }: ExaminedNode): boolean =>
  health.role === 'voter' && health.state === 'silent';

const isLeading = ({ mode }: NodeHealth): boolean => mode === 'leader' || mode === 'standalone';

/** "node 3", or the address if the id is unknown. */
export function nodeName({ node, clients }: Pick<Participant, 'node' | 'clients'>): string {
  return node === null ? (clients ?? 'a member') : `node ${node}`;
}

function leaderless(nodes: readonly ExaminedNode[], quorum: Quorum): Problem {
  const { voters, votersAlive, tolerance } = quorum;
  const alive = `${votersAlive} of ${voters} voters ${votersAlive === 1 ? 'answers' : 'answer'}`;
  const silent = nodes.filter(isSilentVoter).map(({ health }) => nodeName(health));
  if (tolerance >= 0) {
    const start = silent.length === 0 ? '' : `, and start ${silent.join(' and ')}`;
    const advice = `check their logs for failed peer connections or repairs${start}`;
    return { what: `no leader, though ${alive}`, advice };
  }
  if (silent.length === 0) return { what: 'no quorum', advice: ALL_RUNNING };
  return {
    what: `no quorum: ${alive}`,
    advice: `start ${anyOf(-tolerance, silent)}; until then nothing can be written`,
    embeddedAdvice: `start ${anyOf(-tolerance, silent)}; until then nothing can be written. ${IF_DATA_IS_LOST}`,
  };
}

function severalClusters(leaders: readonly ExaminedNode[]): Problem {
  const names = leaders.map(({ health }) => `${nodeName(health)} at ${health.clients}`);
  return {
    what: `${names.join(' and ')} are both leaders`,
    advice: 'they belong to different clusters: list only one cluster in --server',
    embeddedAdvice: 'the leader is changing: check again',
  };
}

function silence({ health, member, answer }: ExaminedNode): readonly Problem[] {
  if (health.state !== 'silent') return [];
  const { reason } = health;
  const where = health.clients === null || health.node === null ? '' : ` at ${health.clients}`;
  const what = reason?.startsWith('no answer')
    ? `${nodeName(health)}: ${reason}${where}`
    : `${nodeName(health)} does not answer${where}${reason === null ? '' : `: ${reason}`}`;
  const isListed = member !== undefined || answer === undefined;
  return [
    {
      what,
      advice: isListed ? adviceOnMember(health) : (answer.failure?.advice ?? HUNG),
      embeddedAdvice: ABSENT,
    },
  ];
}

const ABSENT = 'start it again, or check its machine, network and log';
const HUNG = 'it may be hung or partitioned: check its machine, network and log';

/** The address comes from the member list, so it is assumed to be correct. */
function adviceOnMember({ phase, reason }: NodeHealth): string {
  // A proxy in front of a stopped node accepts the connection, then closes it.
  if (reason !== REFUSED && reason !== CLOSED) return HUNG;
  if (phase === 'joins') return 'start it: it will vote once it has caught up';
  return 'start it; the end of its log says why it stopped';
}

function unfinishedStart({ health, answer }: ExaminedNode): readonly Problem[] {
  if (answer?.starting === undefined) return [];
  const ofOpening = answer.starting.includes('the disk is full')
    ? MAKE_ROOM
    : 'wait: a long log takes a while to read';
  const advice =
    answer.view === undefined
      ? ofOpening
      : 'check the DNS records, and start every node that they name';
  return [{ what: `${nodeName(health)} is not serving yet: ${answer.starting}`, advice }];
}

function isolation({ health, answer }: ExaminedNode): readonly Problem[] {
  if (health.state !== 'waiting' || health.role === null || answer?.starting !== undefined)
    return [];
  if (hasDataProblem(answer?.view) || answer?.view?.witness?.refusal !== undefined) return [];
  if (health.reason === CATCHING_UP)
    return [
      {
        what: `${nodeName(health)} is catching up with the leader`,
        advice: 'wait; if it lasts, its disk, CPU or network is too slow',
      },
    ];
  return [
    {
      what: `${nodeName(health)} is up, but has no leader`,
      advice: 'check its log for failed peer connections',
    },
  ];
}

function nonMember({ health, answer }: ExaminedNode): readonly Problem[] {
  const advice = answer?.view?.howToAdd;
  if (advice !== undefined)
    return [
      { what: `${nodeName(health)} has no data, and waits to be added to the cluster`, advice },
    ];
  if (health.role !== null || health.state === 'silent') return [];
  return [
    {
      what: `${nodeName(health)} at ${health.clients} is not a member of this cluster`,
      advice: `add it with "bellwether members add ${health.node ?? 'ID'} HOST:PORT --client ${health.clients?.split(':').at(-1)}", or stop it, or leave it out of --server`,
      embeddedAdvice: 'it is joining or leaving; if this lasts, check its log',
    },
  ];
}

function unimported({ health, answer }: ExaminedNode): readonly Problem[] {
  const directory = answer?.view?.unimportedData;
  if (directory === undefined || health.state !== 'serving') return [];
  return [
    {
      what: `${nodeName(health)} does not serve ZooKeeper's data in ${directory}, which was not imported`,
      advice:
        'to serve it, stop all nodes, move their own data away and use "bellwether import"; ' +
        'if it is not needed, rename or remove that directory',
    },
  ];
}

function lag({ health }: ExaminedNode): readonly Problem[] {
  if (health.behind === null || health.behind === 0) return [];
  return [
    {
      what: `${nodeName(health)} lags by ${digits(health.behind)} entries`,
      advice: LAG_ADVICE,
    },
  ];
}

/** For a serving node of a release that only counts the groups that it does not serve. */
export function waitingGroups(health: NodeHealth): readonly Problem[] {
  const { state, groupsWaiting = 0 } = health;
  if (state !== 'serving' || groupsWaiting === 0) return [];
  return [
    {
      what: `${nodeName(health)} does not serve ${groupsWaiting} of its groups`,
      advice: 'if it just started, wait; otherwise run "bellwether groups list" on that node',
      embeddedAdvice: 'if it just started, wait; otherwise check its log',
    },
  ];
}

const STALLS: Readonly<Record<Stall, Problem>> = {
  disk: {
    what: 'is stalled by its disk',
    advice: 'check whether the disk is full, busy or failing',
  },
  service: {
    what: 'cannot keep up with its work',
    advice: 'check whether it is swapping, or short of memory or CPU',
  },
  overload: {
    what: 'is starved of CPU',
    advice: 'check what else is running on that machine',
  },
};

function stalled({ health, answer }: ExaminedNode): readonly Problem[] {
  const stall = answer?.view?.stall ?? null;
  if (stall === null || answer?.view?.repair?.cause === 'diskFull') return [];
  const { what, advice } = STALLS[stall];
  return [{ what: `${nodeName(health)} ${what}`, advice }];
}

const FREE_SHARE_MIN = 0.05;
const FREE_BYTES_ENOUGH = 10 * 1024 ** 3;

function fullDisk({ health, answer }: ExaminedNode): readonly Problem[] {
  const { freeBytes = Infinity, totalBytes = 0 } = answer?.view?.disk ?? {};
  if (answer?.view?.repair?.cause === 'diskFull') return [];
  if (freeBytes >= Math.min(totalBytes * FREE_SHARE_MIN, FREE_BYTES_ENOUGH)) return [];
  return [
    {
      what: `${nodeName(health)} has ${digits(freeBytes / 1024 ** 2)} MiB left on its disk`,
      advice: 'free up space: a node with a full disk stops serving',
    },
  ];
}

function unwritableDirectory({ health, answer }: ExaminedNode): readonly Problem[] {
  const directory = answer?.view?.unwritable;
  if (directory === undefined) return [];
  return [
    {
      what: `${nodeName(health)} may not create files in ${directory}`,
      advice: 'correct its owner, mode or mount: the node stops when it needs a new file',
    },
  ];
}
