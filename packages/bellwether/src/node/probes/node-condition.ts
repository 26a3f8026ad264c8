import type { NodeStatus } from '@bellwether/cluster';
import type { OnEvent } from '@bellwether/cluster/internal';
import { NO_NODE } from '@bellwether/raft';
import { assert } from '../../common/assert.ts';
import { serverIdOf, withServerIds } from '../../common/server-id.ts';
import { HEALTH_LIMITS } from '../limits.ts';
import type { Replica } from '../replica.ts';

/**
 * - starting: waiting in discovery, or opening the log.
 * - restoring: the state is being replaced by a snapshot, the node's own or a peer's.
 * - catchingUp: the node has a leader, and lacks committed entries.
 * - serving: requests are answered.
 * - leaderless: there has been no leader for longer than a failover takes.
 * - noMember: the node was removed from the cluster, or has yet to be added.
 * - stopping: the node is shutting down.
 */
export type Phase =
  'starting' | 'restoring' | 'catchingUp' | 'serving' | 'leaderless' | 'noMember' | 'stopping';

const PHASE_TEXTS: Readonly<Record<Exclude<Phase, 'serving'>, string>> = {
  starting: 'the node is starting',
  restoring: 'the node is restoring a snapshot',
  catchingUp: 'the node is catching up with the leader',
  leaderless: 'the node has no leader',
  noMember: 'the node is not a member of the cluster',
  stopping: 'the node is stopping',
};

/**
 * The node's liveness and readiness, for load balancers, orchestrators and systemd.
 *
 * A node stays ready for as long as a failover may take, because requests wait for the next leader.
 */
export class NodeCondition {
  /** The reason why the start is waiting: discovery, or a full disk. */
  waitsFor: string | undefined;
  #replica: Replica | undefined;
  #stage: 'starting' | 'running' | 'stopping' = 'starting';
  /** The node has caught up since it started, or since it last lost its state or its leader. */
  #hasCaughtUp = false;
  #lastStatus: NodeStatus | undefined;
  #missedChecks = 0;
  #timer: NodeJS.Timeout | undefined;

  /** The default group; undefined until discovery has found the members. */
  get replica(): Replica | undefined {
    return this.#replica;
  }

  observe(replica: Replica): void {
    this.#replica = replica;
  }

  /** A start on a full disk has no status yet, only these events. */
  readonly onEvent: OnEvent = (text, { event }) => {
    if (event === 'diskFull' && this.#stage === 'starting') this.waitsFor = text;
    if (event === 'diskHasSpace') this.waitsFor = undefined;
  };

  onStarted(): void {
    this.#stage = 'running';
    this.#timer = setInterval(() => this.checkConsensus(), HEALTH_LIMITS.checkMs).unref();
  }

  onStopping(): void {
    clearInterval(this.#timer);
    this.#stage = 'stopping';
  }

  get phase(): Phase {
    if (this.#stage !== 'running') return this.#stage;
    const replica = this.#replica;
    assert(replica !== undefined, 'a running node is observed');
    const outage = outageOf(replica);
    this.#hasCaughtUp = outage === undefined && (this.#hasCaughtUp || hasCaughtUp(replica));
    if (outage !== undefined) return outage;
    if (this.#hasCaughtUp) return 'serving';
    return replica.leadership.leaderId === NO_NODE ? 'leaderless' : 'catchingUp';
  }

  /** The node has lost its state, and no peer has sent a snapshot yet. */
  get awaitsDonor(): boolean {
    if (this.phase !== 'restoring') return false;
    const { phase } = this.#replica?.status?.repair ?? {};
    return phase === 'waiting' || phase === 'blocked';
  }

  /** False when only a restart can help, because the consensus has stopped reporting. */
  get isAlive(): boolean {
    return this.#missedChecks < HEALTH_LIMITS.missedChecksMax;
  }

  serves(as: 'leader' | 'follower'): boolean {
    if (this.phase !== 'serving') return false;
    const { isServing = false, role } = this.#replica?.leadership ?? {};
    return isServing && (role === 'leader') === (as === 'leader');
  }

  /** The condition as a sentence. */
  get text(): string {
    const { phase, isAlive } = this;
    if (!isAlive) return "the node's consensus is not responding";
    if (this.waitsFor !== undefined) return `the node is waiting: ${this.waitsFor}`;
    if (phase !== 'serving') return this.#dataProblem(phase) ?? PHASE_TEXTS[phase];
    if (this.serves('leader')) return 'the node is the leader';
    return this.serves('follower') ? 'the node is a follower' : 'a failover is in progress';
  }

  /** Counts missed checks rather than time, so that a pause of the whole node does not count. */
  checkConsensus(): void {
    if (this.#stage !== 'running') return;
    const status = this.#replica?.status;
    this.#missedChecks = status === this.#lastStatus ? this.#missedChecks + 1 : 0;
    this.#lastStatus = status;
  }

  #dataProblem(phase: Phase): string | undefined {
    if (phase === 'starting' || phase === 'stopping') return undefined;
    const { history, repair } = this.#replica?.status ?? {};
    const [foreign] = history?.foreign ?? [];
    if (foreign !== undefined && phase === 'leaderless') {
      const other = `node ${serverIdOf(foreign.nodeId)} has ${foreign.description}`;
      return `the node is rejected by its peers: it has ${history?.description}, and ${other}`;
    }
    if (repair?.cause === 'diskFull') return repair.message;
    const doing = repair?.phase === 'blocked' ? 'cannot repair itself' : 'is repairing itself';
    return repair && `the node ${doing}: ${withServerIds(repair.message)}`;
  }
}

function outageOf({ isRestoring, isIsolated, status, service }: Replica): Phase | undefined {
  if (isRestoring) return 'restoring';
  if (status?.isMember === false) return 'noMember';
  return isIsolated || service.isOutOfTouch === true ? 'leaderless' : undefined;
}

/** Whether the commit index of the leader's last heartbeat has been applied here. */
function hasCaughtUp({ leadership, status, service }: Replica): boolean {
  if (!leadership.isServing || status === undefined) return false;
  if (leadership.role === 'leader') return true;
  const leader = status.peers.find(({ nodeId }) => nodeId === leadership.leaderId);
  return service.appliedIndex >= (leader?.vitals?.vitals.commit ?? Infinity);
}
