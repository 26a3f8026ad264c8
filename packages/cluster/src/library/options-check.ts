import { isAsyncFunction } from 'node:util/types';
import { kindOf, problemInOptions, type KnownOptions, type OptionRule } from '@bellwether/basics';
import type { NodeId } from '@bellwether/raft';
import {
  CLUSTER_ID_BYTES_MAX,
  type ScrubPace,
  SEGMENT_BYTES_MAX,
  SEGMENT_BYTES_MIN,
} from '@bellwether/storage';
import type { ConsensusMember, ConsensusTiming } from '../shared/consensus-options.ts';
import type { Member } from '../shared/membership/members.ts';
import type { LogRetention } from '../shared/retention.ts';
import { EMBEDDING_LIMITS } from '../shared/embedding/limits.ts';
import { ENTRY_ID } from './embedding/machine-failure.ts';
import { ClusterError } from '../shared/errors.ts';
import { problemsInSecurity } from '../service/formation/discovery-options.ts';
import { LIMITS } from '../shared/limits.ts';
import { memberOf } from '../shared/membership/initial-membership.ts';
import { problemsInMembers } from '../shared/membership/members-check.ts';
import { problemsInPlace } from '../service/node-options.ts';
import { type PeerProtection, problemInExposure } from '../service/plaintext.ts';
import { completeTiming, type ClusterOptions, type EmbeddingLimits } from './options.ts';
import { isDurable, type AnyStateMachine, type StateMachine } from '../shared/state-machine.ts';
import { problemsInRecovery } from '../service/backup/settings.ts';
import { problemsInWitness } from '../service/witness/witness-option.ts';

export const CLUSTER_OPTIONS: KnownOptions<ClusterOptions> = {
  id: true,
  peers: true,
  start: ['founds', 'joins'],
  dataDir: true,
  dataLogDir: true,
  stateMachine: true,
  clusterId: true,
  tls: true,
  secret: true,
  allowPlaintext: 'flag',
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
  selfRepair: 'flag',
  placement: ['spread', 'manual'],
  witness: true,
  scrub: true,
  retention: true,
  history: true,
  backups: true,
  onLeadership: true,
  onDivergence: true,
  onEvent: true,
  onFatal: true,
};
/** A program may pass a reported member back. The fields that the cluster sets are then ignored. */
const MEMBER: KnownOptions<Member> = {
  id: true,
  host: true,
  port: true,
  role: ['voter', 'learner'],
  priority: true,
  note: true,
  zone: true,
  stateMachineVersion: true,
  replaces: true,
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

type Problems = readonly string[];

/** Throws ClusterError BAD_OPTIONS, listing every invalid option. */
export function checkOptions<Command, Result, Query, Answer>(
  options: ClusterOptions<Command, Result, Query, Answer>,
): void {
  checkRemovedOptions(options);
  const problems = byName('', options, CLUSTER_OPTIONS);
  const others = typeof options === 'object' && options !== null ? problemsInValues(options) : [];
  refuse([...problems, ...others]);
}

/** What holds in place of the option `firstElection`. */
export const FIRST_ELECTION_RULE =
  'a new cluster always waits for all its listed voters, so delete the setting';

/** Throws ClusterError BAD_OPTIONS for an option of an earlier release. */
export function checkRemovedOptions(options: unknown): void {
  if (Reflect.get(Object(options) as object, 'firstElection') === undefined) return;
  refuse([`the option "firstElection" was removed: ${FIRST_ELECTION_RULE}`]);
}

/** Throws ClusterError BAD_OPTIONS if the member is invalid in itself. */
export function checkMember(member: ConsensusMember): void {
  refuse(byName('', member, MEMBER));
  const { id, host, port } = member;
  if (typeof id === 'number' && typeof host === 'string' && typeof port === 'number') return;
  refuse(["a member must look like { id: 4, host: '10.0.0.4', port: 4101 }"]);
}

/** Throws ClusterError BAD_OPTIONS unless `id` is a number. */
export function checkId(id: NodeId): void {
  refuse(typeof id === 'number' ? [] : [`node id: ${notANumber(id)}`]);
}

const notANumber = (id: unknown): string => `must be a number, but is ${kindOf(id)}`;

/** Throws ClusterError BAD_OPTIONS if there are any problems. */
function refuse(problems: Problems): void {
  if (problems.length > 0) throw new ClusterError('BAD_OPTIONS', problems.join('; '));
}

function byName(
  group: string,
  given: unknown,
  known: Readonly<Record<string, OptionRule>>,
): Problems {
  const problem = problemInOptions(given, known);
  return problem === undefined ? [] : [`${group}${problem}`];
}

function problemsInValues<Command, Result, Query, Answer>(
  options: ClusterOptions<Command, Result, Query, Answer>,
): Problems {
  const { clusterId, timing, limits, retention } = options;
  return [
    ...problemsInPeers(options),
    ...problemsInWitness(options.witness),
    ...problemsInPlace({ ...options, dataDir: options.dataDir ?? '' }),
    ...problemsInMachine(options.stateMachine, options.compareReplicas),
    ...((options.eventLoopBlockMsMax ?? 0) < 0
      ? ['eventLoopBlockMsMax: must not be negative']
      : []),
    ...(isEntryIds(options.skipEntries ?? [])
      ? []
      : ["skipEntries: must be an array of entry ids from errors, like ['42-9f3c2a1b']"]),
    ...(isClusterId(clusterId) ? [] : ['clusterId: must be a string of 1 to 255 bytes']),
    ...problemsInSecurity(options),
    ...byName('limits: ', limits ?? {}, EMBEDDING),
    ...byName('scrub: ', options.scrub ?? {}, SCRUB),
    ...problemsInTiming(timing),
    ...problemsInRetention(retention),
    ...problemsInRecovery(options),
  ];
}

function problemsInPeers(options: Pick<ClusterOptions, 'id' | 'peers'> & PeerProtection): Problems {
  const { id, peers } = options;
  if (!Array.isArray(peers) || peers.length === 0) {
    const example = "[{ id: 1, host: '10.0.0.1', port: 4101 }]";
    return [`peers: must be an array of all members, including this node, like ${example}`];
  }
  const named = peers.flatMap((peer) => byName('peers: ', peer, MEMBER));
  if (named.length > 0) return named;
  const problems = problemsInMembers(peers.map(memberOf)).map((problem) => `peers: ${problem}`);
  const own = peers.find((peer) => peer.id === id);
  if (own !== undefined && problems.length > 0) return problems;
  if (own !== undefined) {
    const exposure = own.port > 0 ? problemInExposure(own.host, options) : undefined;
    return exposure === undefined ? [] : [exposure];
  }
  const what = typeof id === 'number' ? `node ${id} is not among the peers` : notANumber(id);
  return [...problems, `id: ${what}`];
}

export const isClusterId = (id: unknown): boolean =>
  id === undefined ||
  (typeof id === 'string' && id !== '' && Buffer.byteLength(id) <= CLUSTER_ID_BYTES_MAX);

const isEntryIds = (ids: unknown): boolean =>
  Array.isArray(ids) && ids.every((id) => typeof id === 'string' && ENTRY_ID.test(id));

/** The methods that a state machine must have, and those that must be synchronous. */
const METHODS = {
  inMemory: {
    required: ['apply', 'snapshot', 'restore'],
    synchronous: ['apply', 'snapshot', 'restore', 'requiredVersion'],
  },
  durable: {
    required: ['apply', 'commit', 'flush', 'snapshot', 'restore', 'close'],
    synchronous: ['apply', 'requiredVersion', 'shouldCompare'],
  },
} as const;

function problemsInMachine(given: unknown, compared: ClusterOptions['compareReplicas']): Problems {
  if (typeof given !== 'object' || given === null) {
    const hint = typeof given === 'function' ? ': create an instance with `new`' : '';
    return [`stateMachine: must be an object, but is ${kindOf(given)}${hint}`];
  }
  const machine = given as AnyStateMachine;
  const { required, synchronous } = METHODS[isDurable(machine) ? 'durable' : 'inMemory'];
  const missing = required.filter((name) => typeof Reflect.get(machine, name) !== 'function');
  const asynchronous = [
    ...asyncMethods(machine, synchronous),
    ...asyncMethods(machine.codec, ['encode', 'decode']).map((name) => `codec.${name}`),
  ];
  const needsDigest = isDurable(machine) && compared === 'state' && machine.digest === undefined;
  const mayMeanDurable = !isDurable(machine) && asynchronous.includes('restore');
  return [
    ...missing.map((name) => `${name}() is missing`),
    ...asynchronous.map((name) => `${name}() must not be async`),
    ...(mayMeanDurable ? ['to keep the state on disk, add `durable: true` and open()'] : []),
    ...(needsDigest ? ["compareReplicas: 'state' needs digest() if the state is durable"] : []),
    ...problemsInVersion(machine),
  ].map((problem) => `stateMachine: ${problem}`);
}

const asyncMethods = (owner: object | undefined, names: readonly string[]): readonly string[] =>
  names.filter((name) => isAsyncFunction(Reflect.get(Object(owner) as object, name)));

function problemsInVersion(machine: Pick<StateMachine, 'version' | 'requiredVersion'>): Problems {
  if (machine.requiredVersion === undefined) return [];
  if (typeof machine.requiredVersion !== 'function') return ['requiredVersion must be a method'];
  const { version = NaN } = machine;
  const isVersion = Number.isInteger(version) && version >= 1;
  if (isVersion && version <= EMBEDDING_LIMITS.stateMachineVersionMax) return [];
  return ['requiredVersion() requires a version, which must be a positive integer'];
}

function problemsInTiming(given: Partial<ConsensusTiming> | undefined): Problems {
  const named = byName('timing: ', given ?? {}, TIMING);
  if (named.length > 0) return named;
  const timing = completeTiming(given);
  const { tickMs, heartbeatTicks, electionTicksMin, silenceMsMin, silenceMsMax } = timing;
  const problems: string[] = [];
  const check = (isValid: boolean, name: keyof ConsensusTiming, what: string): void => {
    if (!isValid) problems.push(`timing.${name}: ${timing[name]} is ${what}`);
  };
  check(tickMs >= 1, 'tickMs', 'below 1');
  check(tickMs <= LIMITS.tickMsMax, 'tickMs', `above ${LIMITS.tickMsMax}`);
  check(heartbeatTicks >= 1, 'heartbeatTicks', 'below 1');
  const beats = `not above heartbeatTicks (${heartbeatTicks})`;
  check(electionTicksMin > heartbeatTicks, 'electionTicksMin', beats);
  check(timing.electionTicksSpread >= 1, 'electionTicksSpread', 'below 1');
  const between = 'not above the heartbeat interval';
  check(silenceMsMin > heartbeatTicks * tickMs, 'silenceMsMin', between);
  const min = `below silenceMsMin (${silenceMsMin})`;
  check(silenceMsMax >= silenceMsMin, 'silenceMsMax', min);
  return problems;
}

function problemsInRetention(given: Partial<LogRetention> | undefined): Problems {
  const named = byName('retention: ', given ?? {}, RETENTION);
  if (named.length > 0) return named;
  const { entriesKept = 0, segmentBytes = SEGMENT_BYTES_MIN } = given ?? {};
  const isSegment = segmentBytes >= SEGMENT_BYTES_MIN && segmentBytes <= SEGMENT_BYTES_MAX;
  return [
    ...(entriesKept >= 0 ? [] : [`retention.entriesKept: ${entriesKept} is below 0`]),
    ...(isSegment
      ? []
      : [
          `retention.segmentBytes: ${segmentBytes} is not between ${SEGMENT_BYTES_MIN} and ${SEGMENT_BYTES_MAX}`,
        ]),
  ];
}
