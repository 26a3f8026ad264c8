import { isAsyncFunction } from 'node:util/types';
import { kindOf, mistakeInOptions, type KnownOptions, type OptionRule } from '@bellwether/basics';
import type { NodeId } from '@bellwether/raft';
import { CLUSTER_ID_BYTES_MAX, SEGMENT_BYTES_MAX, SEGMENT_BYTES_MIN } from '@bellwether/storage';
import type { ScrubPace } from '@bellwether/storage';
import type { ConsensusMember, ConsensusTiming } from './consensus-options.ts';
import type { LogRetention } from './driver/snapshot-taker.ts';
import { EMBEDDING_LIMITS } from './embedding/limits.ts';
import { ENTRY_ID } from './embedding/machine-failure.ts';
import { ClusterError } from './errors.ts';
import { LIMITS } from './limits.ts';
import { memberOf } from './membership/founding.ts';
import { mistakesIn } from './membership/members-check.ts';
import { isZone, ZONE_RULE } from './membership/zones.ts';
import { completeTiming, type ClusterOptions, type EmbeddingLimits } from './options.ts';
import type { StateMachine } from './state-machine.ts';
import { mistakesInTls } from './transport/key-material.ts';

const CLUSTER_OPTIONS: KnownOptions<ClusterOptions> = {
  id: true,
  peers: true,
  start: ['founds', 'joins'],
  dataDir: true,
  dataLogDir: true,
  stateMachine: true,
  clusterId: true,
  tls: true,
  timing: true,
  leaseReads: true,
  compareReplicas: ['off', 'results', 'state'],
  checkSnapshots: 'flag',
  requestTimeoutMs: 'positive',
  eventLoopBlockMsMax: 'time',
  skipEntries: true,
  limits: true,
  removeDeadAfterMs: 'positive',
  replaceDeadAfterMs: 'positive',
  zone: true,
  firstElection: ['majority', 'all'],
  selfRepair: 'flag',
  scrub: true,
  retention: true,
  onLeadership: true,
  onDivergence: true,
  onEvent: true,
  onFatal: true,
};
const MEMBER: KnownOptions<ConsensusMember> = {
  id: true,
  host: true,
  port: true,
  role: ['voter', 'learner'],
  priority: true,
  note: true,
  zone: true,
};
const TIMING: KnownOptions<ConsensusTiming> = {
  tickMs: 'positive',
  heartbeatTicks: 'positive',
  electionTicksMin: 'positive',
  electionTicksSpread: 'positive',
  silenceMsMin: 'positive',
  silenceMsMax: 'positive',
};
const EMBEDDING: KnownOptions<EmbeddingLimits> = {
  proposalsMax: 'positive',
  proposalBytesMax: 'positive',
  readsMax: 'positive',
};
const RETENTION: KnownOptions<LogRetention> = {
  snapshotAfterBytes: 'positive',
  entriesKept: true,
  segmentBytes: 'positive',
};
const SCRUB: KnownOptions<ScrubPace> = { intervalMs: 'positive', bytesPerSecond: 'positive' };

type Mistakes = readonly string[];

/** Says everything that is wrong with the options at once; throws ClusterError BAD_OPTIONS. */
export function checkOptions<Command, Result, Query, Answer>(
  options: ClusterOptions<Command, Result, Query, Answer>,
): void {
  const mistakes = byName('', options, CLUSTER_OPTIONS);
  // Whatever is no object has no options to look at.
  const others = typeof options === 'object' && options !== null ? mistakesWithin(options) : [];
  refuse([...mistakes, ...others]);
}

/** Throws ClusterError BAD_OPTIONS for a member that can't be one, whoever the others are. */
export function checkMember(member: ConsensusMember): void {
  refuse(byName('', member, MEMBER));
  const { id, host, port } = member;
  if (typeof id === 'number' && typeof host === 'string' && typeof port === 'number') return;
  refuse(["a member must be like { id: 4, host: '10.0.0.4', port: 4101 }"]);
}

/** Throws ClusterError BAD_OPTIONS for what is no id, such as '2'. */
export function checkId(id: NodeId): void {
  refuse(typeof id === 'number' ? [] : [`the id of a node: ${notANumber(id)}`]);
}

const notANumber = (id: unknown): string => `it is ${kindOf(id)}, and must be a number`;

/** Throws ClusterError BAD_OPTIONS, which names every mistake; not when there is none. */
function refuse(mistakes: Mistakes): void {
  if (mistakes.length > 0) throw new ClusterError('BAD_OPTIONS', mistakes.join('; '));
}

function byName(
  group: string,
  given: unknown,
  known: Readonly<Record<string, OptionRule>>,
): Mistakes {
  const mistake = mistakeInOptions(given, known);
  return mistake === undefined ? [] : [`${group}${mistake}`];
}

function mistakesWithin<Command, Result, Query, Answer>(
  options: ClusterOptions<Command, Result, Query, Answer>,
): Mistakes {
  const { dataDir, dataLogDir = dataDir, clusterId, tls, timing, limits, retention } = options;
  return [
    ...mistakesInPeers(options),
    ...(isPath(dataDir) ? [] : ['dataDir: it must be a path']),
    ...(isPath(dataLogDir) || !isPath(dataDir) ? [] : ['dataLogDir: it must be a path']),
    ...mistakesInMachine(options.stateMachine),
    ...((options.eventLoopBlockMsMax ?? 0) < 0 ? ['eventLoopBlockMsMax: it is below 0'] : []),
    ...(isEntryIds(options.skipEntries ?? [])
      ? []
      : ["skipEntries: it must be a list of ids from errors, like ['42-9f3c2a1b']"]),
    ...(isClusterId(clusterId) ? [] : ['clusterId: it must be a text of 1 to 255 bytes']),
    ...(options.zone === undefined || isZone(options.zone)
      ? []
      : [`zone: it must be ${ZONE_RULE}`]),
    ...(tls === undefined ? [] : mistakesInTls(tls)),
    ...byName('limits: ', limits ?? {}, EMBEDDING),
    ...byName('scrub: ', options.scrub ?? {}, SCRUB),
    ...mistakesInTiming(timing),
    ...mistakesInRetention(retention),
  ];
}

function mistakesInPeers({ id, peers }: Pick<ClusterOptions, 'id' | 'peers'>): Mistakes {
  if (!Array.isArray(peers) || peers.length === 0) {
    const example = "[{ id: 1, host: '10.0.0.1', port: 4101 }]";
    return [`peers: they must be a list of all members, this node among them, like ${example}`];
  }
  const named = peers.flatMap((peer) => byName('peers: ', peer, MEMBER));
  if (named.length > 0) return named;
  const mistakes = mistakesIn(peers.map(memberOf)).map((mistake) => `peers: ${mistake}`);
  if (peers.some((peer) => peer.id === id)) return mistakes;
  const what = typeof id === 'number' ? `node ${id} is not among the peers` : notANumber(id);
  return [...mistakes, `id: ${what}`];
}

const isPath = (value: unknown): boolean => typeof value === 'string' && value !== '';

const isClusterId = (id: unknown): boolean =>
  id === undefined ||
  (typeof id === 'string' && id !== '' && Buffer.byteLength(id) <= CLUSTER_ID_BYTES_MAX);

const isEntryIds = (ids: unknown): boolean =>
  Array.isArray(ids) && ids.every((id) => typeof id === 'string' && ENTRY_ID.test(id));

function mistakesInMachine(machine: unknown): Mistakes {
  if (typeof machine !== 'object' || machine === null) {
    const hint = typeof machine === 'function' ? ': make one with `new`' : '';
    return [`stateMachine: it is ${kindOf(machine)}, not an object${hint}`];
  }
  const methods = ['apply', 'snapshot', 'restore'] satisfies (keyof StateMachine)[];
  const missing = methods.filter((name) => typeof (machine as StateMachine)[name] !== 'function');
  return [
    ...missing.map((name) => `it has no ${name}()`),
    ...asyncMethods(machine as StateMachine).map((name) => `${name}() must not be async`),
    ...mistakesInVersion(machine as StateMachine),
  ].map((mistake) => `stateMachine: ${mistake}`);
}

function asyncMethods(machine: StateMachine): readonly string[] {
  const among = (owner: object | undefined, names: readonly string[]): readonly string[] =>
    names.filter((name) => isAsyncFunction(Reflect.get(Object(owner) as object, name)));
  return [
    ...among(machine, ['apply', 'snapshot', 'restore', 'requiredVersion']),
    ...among(machine.codec, ['encode', 'decode']).map((name) => `codec.${name}`),
  ];
}

function mistakesInVersion(machine: StateMachine): Mistakes {
  if (machine.requiredVersion === undefined) return [];
  if (typeof machine.requiredVersion !== 'function') return ['requiredVersion must be a method'];
  const { version = NaN } = machine;
  const isVersion = Number.isInteger(version) && version >= 1;
  if (isVersion && version <= EMBEDDING_LIMITS.stateMachineVersionMax) return [];
  return ['with requiredVersion(), it needs a version: a whole number from 1'];
}

function mistakesInTiming(given: Partial<ConsensusTiming> | undefined): Mistakes {
  const named = byName('timing: ', given ?? {}, TIMING);
  if (named.length > 0) return named;
  const timing = completeTiming(given);
  const { tickMs, heartbeatTicks, electionTicksMin, silenceMsMin, silenceMsMax } = timing;
  const mistakes: string[] = [];
  const demand = (isSo: boolean, name: keyof ConsensusTiming, what: string): void => {
    if (!isSo) mistakes.push(`timing.${name}: ${timing[name]} is ${what}`);
  };
  demand(tickMs >= 1, 'tickMs', 'below 1');
  demand(tickMs <= LIMITS.tickMsMax, 'tickMs', `above ${LIMITS.tickMsMax}`);
  demand(heartbeatTicks >= 1, 'heartbeatTicks', 'below 1');
  const beats = `not above heartbeatTicks (${heartbeatTicks})`;
  demand(electionTicksMin > heartbeatTicks, 'electionTicksMin', beats);
  demand(timing.electionTicksSpread >= 1, 'electionTicksSpread', 'below 1');
  const between = 'not above the time between two beats';
  demand(silenceMsMin > heartbeatTicks * tickMs, 'silenceMsMin', between);
  const min = `below silenceMsMin (${silenceMsMin})`;
  demand(silenceMsMax >= silenceMsMin, 'silenceMsMax', min);
  return mistakes;
}

function mistakesInRetention(given: Partial<LogRetention> | undefined): Mistakes {
  const named = byName('retention: ', given ?? {}, RETENTION);
  if (named.length > 0) return named;
  const { entriesKept = 0, segmentBytes = SEGMENT_BYTES_MIN } = given ?? {};
  const isSegment = segmentBytes >= SEGMENT_BYTES_MIN && segmentBytes <= SEGMENT_BYTES_MAX;
  return [
    ...(entriesKept >= 0 ? [] : [`retention.entriesKept: ${entriesKept} is below 0`]),
    ...(isSegment
      ? []
      : [
          `retention.segmentBytes: ${segmentBytes} is not from ${SEGMENT_BYTES_MIN} to ${SEGMENT_BYTES_MAX}`,
        ]),
  ];
}
