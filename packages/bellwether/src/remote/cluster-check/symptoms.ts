/* A cause suppresses its symptoms, whose advice would mislead. */
import type { Finding, ProblemCode } from './problem.ts';
import { isAbsent } from './reasons.ts';

interface Rule {
  readonly causes: readonly ProblemCode[];
  readonly symptoms: readonly ProblemCode[];
  readonly explains: (cause: Finding, symptom: Finding) => boolean;
}

const always = (): boolean => true;

const nodesOf = (it: Finding): readonly (number | null)[] =>
  'nodes' in it ? it.nodes : 'node' in it ? [it.node] : [];

const groupOf = (it: Finding): string | undefined =>
  'groups' in it ? it.groups[0] : 'group' in it ? it.group : undefined;

/** A fault of the node affects all its groups, and one of a named group only that group. */
function inSamePlace(cause: Finding, symptom: Finding): boolean {
  if ('reasonCode' in symptom && symptom.reasonCode === 'portInUse') return false;
  const group = groupOf(cause);
  if (cause === symptom || (group !== undefined && group !== groupOf(symptom))) return false;
  return nodesOf(symptom).some((node) => node !== null && nodesOf(cause).includes(node));
}

const silentIn = (it: Finding): string =>
  'missing' in it ? `${it.missing} of ${it.silent.map(({ node }) => node).join()}` : '';

const FULL = ['diskFull', 'noDescriptors'] as const;
const REPAIRS = [...FULL, 'repairing', 'repairBlocked'] as const;
const LAGS = ['nodeLags', 'replicaLags'] as const;
const OF_GROUPS = ['groupsWaiting', 'replicaNotServing', 'replicaLags'] as const;
const NOT_SERVING = ['nodeLeaderless', 'nodeCatchingUp', 'nodeLags', ...OF_GROUPS] as const;

/** In order: a problem that an earlier rule has suppressed explains nothing. */
const RULES: readonly Rule[] = [
  {
    causes: ['twoHistories', 'runsAlone', 'notAdded', 'witnessRefuses', ...REPAIRS],
    symptoms: ['noLeader', 'noQuorum'],
    // Voters that are down are a cause of their own.
    explains: (cause, symptom) =>
      groupOf(cause) === undefined && !(symptom.code === 'noQuorum' && symptom.silent.length > 0),
  },
  {
    causes: ['twoHistories'],
    symptoms: ['handshakeFails'],
    explains: inSamePlace,
  },
  {
    causes: ['noQuorum', 'noLeader'],
    symptoms: ['nodeSilent', 'backupOverdue'],
    // Starting a node does not help if its name or its certificate is at fault.
    explains: (_, symptom) => symptom.code !== 'nodeSilent' || isAbsent(symptom),
  },
  {
    causes: ['noQuorum'],
    symptoms: ['groupNoQuorum'],
    explains: (cause, symptom) => silentIn(cause) === silentIn(symptom),
  },
  { causes: ['twoHistories', 'runsAlone'], symptoms: ['severalLeaders'], explains: always },
  {
    causes: ['runsAlone'],
    symptoms: ['nodeLeaderless'],
    explains: (cause, symptom) => 'leader' in symptom && nodesOf(cause).includes(symptom.leader),
  },
  {
    causes: ['nodeUnresponsive', 'runsAlone'],
    symptoms: ['linkDown', 'linkRelayed', 'replicaNotOpened', ...NOT_SERVING],
    explains: inSamePlace,
  },
  {
    causes: ['twoHistories', 'notAdded'],
    symptoms: ['notMember', 'runsAlone'],
    explains: inSamePlace,
  },
  {
    causes: ['repairBlocked'],
    symptoms: ['lastingOutage'],
    explains: (cause) => groupOf(cause) === undefined,
  },
  {
    causes: FULL,
    symptoms: ['nodeStalled', 'diskNearlyFull', ...REPAIRS],
    explains: inSamePlace,
  },
  {
    causes: ['nodeStarting', 'nodeLeaderless', 'nodeCatchingUp'],
    symptoms: OF_GROUPS,
    explains: inSamePlace,
  },
  {
    causes: ['twoHistories', 'notAdded', 'witnessRefuses', ...REPAIRS],
    symptoms: NOT_SERVING,
    explains: inSamePlace,
  },
  {
    causes: ['wrongAddress'],
    symptoms: ['linkDown', 'linkRelayed'],
    explains: (cause, symptom) =>
      'listensAt' in cause && cause.listensAt !== null && inSamePlace(cause, symptom),
  },
  {
    causes: ['linkDown'],
    symptoms: ['nodeLeaderless'],
    explains: (cause, symptom) =>
      inSamePlace(cause, symptom) && 'leader' in symptom && nodesOf(cause).includes(symptom.leader),
  },
  {
    causes: ['nodeStalled'],
    symptoms: ['nodeLeaderless'],
    explains: (cause, symptom) =>
      'stall' in cause && cause.stall === 'disk' && inSamePlace(cause, symptom),
  },
  { causes: ['nodeStalled', 'nodeLags'], symptoms: LAGS, explains: inSamePlace },
  {
    causes: ['certificateExpired'],
    symptoms: ['linkDown', 'linkRelayed', 'nodeLeaderless', 'nodeUnreachable'],
    // An expired authority in a trust store may be unused.
    explains: (cause, symptom) =>
      !('use' in cause && cause.use === 'trusted') && inSamePlace(cause, symptom),
  },
  {
    causes: ['witnessUnusable'],
    symptoms: ['witnessRefuses'],
    explains: (cause, symptom) =>
      inSamePlace(cause, symptom) &&
      'detail' in cause &&
      'detail' in symptom &&
      cause.detail === symptom.detail,
  },
  {
    causes: ['wrongNode', 'handshakeFails'],
    symptoms: ['nodeSilent'],
    explains: inSamePlace,
  },
  {
    causes: ['wrongNode'],
    symptoms: ['notAdded', 'notMember'],
    explains: (cause, symptom) =>
      'answeredBy' in cause && nodesOf(symptom).includes(cause.answeredBy),
  },
];

/** @param findings each about one group at most */
export function withoutSymptoms(findings: readonly Finding[]): readonly Finding[] {
  return RULES.reduce((left, { causes, symptoms, explains }) => {
    const found = left.filter(({ code }) => causes.includes(code));
    return left.filter(
      (it) => !symptoms.includes(it.code) || !found.some((cause) => explains(cause, it)),
    );
  }, findings);
}
