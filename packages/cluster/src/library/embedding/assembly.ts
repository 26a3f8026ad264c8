import { withDefaults } from '@bellwether/basics';
import type { GroupId } from '@bellwether/storage';
import { completeTiming, DEFAULT_LIMITS, historyOf, type ClusterOptions } from '../options.ts';
import { StateDirectory } from '../../service/state-directory.ts';
import type { ClusterError } from '../../shared/errors.ts';
import { secretOptionsOf } from '../../service/formation/discovery-options.ts';
import type { OnEvent } from '../../shared/log-note.ts';
import type { Leadership, NodeStatus } from '../../shared/service.ts';
import { StateMachineService } from '../state-machine-service.ts';
import { isDurable } from '../../shared/state-machine.ts';
import { ConsensusClient, type MakeConsensus } from '../../service/channel/consensus-client.ts';
import type { ConsensusOptions } from '../../shared/consensus-options.ts';
import { callsWith, type Calls } from './calls.ts';
import { LeaderTermKeeper } from './leader-term.ts';
import { EMBEDDING_LIMITS } from '../../shared/embedding/limits.ts';
import { machineFailure, SNAPSHOT_CHECK } from './machine-failure.ts';
import { declaredVersion } from './machine.ts';
import { MemberChanges } from './member-changes.ts';
import { type Divergence, ReplicaComparison } from './replica-comparison.ts';
import { ResultSample } from './result-sample.ts';
import { SnapshotCheck } from './snapshot-check.ts';
import { LoggedOnce } from '../../shared/transport/logged-once.ts';
import { consensusOptionsFor } from '../../service/node-consensus.ts';
import { ComparisonFile } from '../../service/comparison-file.ts';
import { ReplicaGuard } from '../divergence/replica-guard.ts';
import { databaseFactsOf } from '../database-facts.ts';

/** The components of an embedded node. */
export interface ClusterParts<Command, Result, Query, Answer> {
  readonly service: StateMachineService<Command, Result, Query, Answer>;
  readonly consensus: ConsensusClient;
  readonly terms: LeaderTermKeeper;
  readonly members: MemberChanges;
  readonly calls: Calls;
  /** Undefined if replicas are not compared. */
  readonly guard: ReplicaGuard | undefined;
}

export interface Hooks {
  readonly onLeadership: (leadership: Leadership) => void;
  readonly onRepair: (repair: NodeStatus['repair']) => void;
  readonly onDivergence: (divergence: Divergence, message: string) => void;
  readonly onFatal: (error: ClusterError) => void;
}

export interface NamedGroup {
  readonly id: GroupId;
  /** Receives the events that need an operator. Default: `onEvent`. */
  readonly onWarning?: ClusterOptions['onEvent'];
}

export const ownConsensus: MakeConsensus = (options, onEvent) =>
  new ConsensusClient(options, onEvent);

const warn = (text: string): void => process.emitWarning(text, 'SnapshotWarning');
const warnOfData = (text: string): void => process.emitWarning(text, 'ClusterDataWarning');

/** Emitted as warnings if there is no `onEvent`: otherwise calls would only time out. */
const NEEDS_OPERATOR: ReadonlySet<string> = new Set([
  'damageFound',
  'diskFull',
  'filesLost',
  'diskOutdated',
  'historyConflict',
  'repairBlocked',
  'witnessRefused',
  'witnessFailed',
  'wrongAddress',
]);

/** Suppresses repeated messages, such as those about a peer that stays unreachable. */
function withoutRepeats(
  { id, peers, onEvent }: Pick<ClusterOptions, 'id' | 'peers' | 'onEvent'>,
  onWarning = onEvent,
): OnEvent {
  const logged = new LoggedOnce();
  return (text, { event, peer }) => {
    if (event === 'notAdded') {
      const call = `addNode(${JSON.stringify(peers.find((it) => it.id === id))})`;
      const remedy = `call ${call} on node ${peer}; for a database, on db.cluster`;
      return (onWarning ?? warnOfData)(`${text}: ${remedy}`);
    }
    if (NEEDS_OPERATOR.has(event)) return (onWarning ?? warnOfData)(text);
    const name = String(peer);
    // A peer with a full disk refuses its snapshot at every heartbeat.
    if (event === 'snapshotFailed' && peer !== undefined && !logged.isNew(name, text)) return;
    if (event === 'snapshotFailed') return (onWarning ?? warn)(text);
    if (event === 'peerConnected') logged.forget(name);
    if (event !== 'peerUnreachable' || logged.isNew(name, text)) onEvent?.(text);
  };
}

/**
 * Assembles an embedded node, without starting its consensus.
 *
 * @throws ClusterError STATE_MACHINE_FAILED if the empty state machine fails the snapshot check
 */
export function assemble<Command, Result, Query, Answer>(
  options: ClusterOptions<Command, Result, Query, Answer>,
  makeConsensus: MakeConsensus,
  { onLeadership, onRepair, onDivergence, onFatal }: Hooks,
  group: NamedGroup | undefined,
): ClusterParts<Command, Result, Query, Answer> {
  const snapshotCheck = snapshotCheckFor(options);
  const onEvent = withoutRepeats(options, group?.onWarning);
  const consensus = makeConsensus(consensusOptions(options), onEvent);
  const directory = new StateDirectory(options.dataDir, group?.id);
  const comparison = comparisonFor(options, () => consensus.status.raft.membership.voters);
  const { heartbeatTicks, tickMs } = completeTiming(options.timing);
  const terms = new LeaderTermKeeper({
    holdMs: holdMsOf(options),
    intervalMs: heartbeatTicks * tickMs,
    renewHold: (request) => consensus.renewHold(request),
  });
  const service = new StateMachineService({
    consensus,
    stateMachine: options.stateMachine,
    durable: { directory, selfRepair: options.selfRepair !== false, onEvent },
    limits: withDefaults(DEFAULT_LIMITS, options.limits ?? {}),
    leaseReads: options.leaseReads === true,
    comparison,
    snapshotCheck,
    skipEntries: options.skipEntries,
    onEvent: options.onEvent,
    onHoldChanged: () => terms.onHoldChanged(),
    onLeadership,
    onRepair,
    onFatal,
  });
  const calls = callsWith(options.requestTimeoutMs);
  const members = new MemberChanges({
    consensus,
    request: (change, waiter) => service.changeMembers(change, waiter),
    kind: calls.members,
  });
  const log = group?.onWarning ?? options.onEvent;
  const guard =
    comparison &&
    new ReplicaGuard({
      comparison,
      consensus,
      service,
      directory: service.durable && directory,
      file: new ComparisonFile(options.dataDir, group?.id),
      engine: databaseFactsOf(options.stateMachine)?.engine(),
      selfRepair: options.selfRepair !== false,
      warn: log ?? warnOfData,
      onEvent: options.onEvent,
      onDivergence: (divergence, message) => {
        if (divergence.verdict === 'undecided') log?.(message);
        onDivergence(divergence, message);
      },
      onOutvoted: (error) => service.onOutvoted(error),
    });
  return { service, consensus, terms, members, guard, calls };
}

function consensusOptions<Command, Result, Query, Answer>(
  options: ClusterOptions<Command, Result, Query, Answer>,
): ConsensusOptions {
  const { id, peers, tls, leaseReads } = options;
  const blockMsMax = options.eventLoopBlockMsMax ?? EMBEDDING_LIMITS.eventLoopBlockMsMax;
  return consensusOptionsFor(options, {
    id,
    tls,
    ...secretOptionsOf(options),
    leaseReads,
    clusterId: options.clusterId ?? 'bellwether',
    members: peers,
    start: options.start ?? 'founds',
    // Port 0 means a single node that never has peers.
    listenOn: peers.find((peer) => peer.id === id && peer.port > 0),
    stateMachineVersion: declaredVersion(options.stateMachine),
    history: historyOf(options),
    isDurable: isDurable(options.stateMachine),
    timing: {
      ...completeTiming(options.timing),
      doubtMsMin: holdMsOf(options),
      blockMsMax: Math.min(Math.ceil(blockMsMax), Number.MAX_SAFE_INTEGER),
    },
  });
}

/** No follower helps to elect another leader within this time of confirming the current one. */
export function holdMsOf({ timing }: Pick<ClusterOptions, 'timing'>): number {
  const { silenceMsMin, electionTicksMin, tickMs } = completeTiming(timing);
  return Math.min(silenceMsMin, (electionTicksMin - 1) * tickMs);
}

function snapshotCheckFor<Command, Result, Query, Answer>(
  options: ClusterOptions<Command, Result, Query, Answer>,
): SnapshotCheck<Query> | undefined {
  const { id, stateMachine, checkSnapshots = true } = options;
  if (!checkSnapshots || isDurable(stateMachine)) return undefined;
  try {
    return new SnapshotCheck(stateMachine, (text) => warn(`node ${id}: ${text}`));
  } catch (cause) {
    throw machineFailure(id, SNAPSHOT_CHECK, cause);
  }
}

function comparisonFor(
  options: Pick<ClusterOptions, 'id' | 'compareReplicas'> & { readonly stateMachine: object },
  voters: () => readonly number[],
): ReplicaComparison | undefined {
  const what = options.compareReplicas ?? 'results';
  if (what === 'off') return undefined;
  const stateEvery = EMBEDDING_LIMITS.stateComparedEvery;
  const database = databaseFactsOf(options.stateMachine);
  // A state machine that selects its own results also limits their cost, and needs all of them.
  const isSampled = what === 'results' && !('shouldCompare' in options.stateMachine);
  const sample = isSampled ? new ResultSample() : undefined;
  return new ReplicaComparison({ nodeId: options.id, what, stateEvery, voters, database, sample });
}
