import type { Leadership, NodeStatus } from '@bellwether/cluster';
import type { OnEvent } from '@bellwether/cluster/internal';
import { type LogIndex, NO_NODE } from '@bellwether/raft';
import { assert } from '../../common/assert.ts';
import { serverIdOf, withServerIds } from '../../common/server-id.ts';
import type { Inspection } from '../../zookeeper/reports/inspection.ts';
import { HEALTH_LIMITS } from './limits.ts';

/**
 * How far a node is from being of use.
 *
 * - starting: it waits in discovery, or opens its log.
 * - restoring: its state is being replaced by a snapshot, its own or a peer's.
 * - catchingUp: it has a leader, and lacks entries that were committed.
 * - serving: requests are answered.
 * - leaderless: it has had no leader for longer than a failover takes.
 * - noMember: it was removed from the cluster, or has yet to be added.
 * - stopping: it was told to end.
 */
export type Phase =
  'starting' | 'restoring' | 'catchingUp' | 'serving' | 'leaderless' | 'noMember' | 'stopping';

/** For people. */
const PHASES: Readonly<Record<Phase, string>> = {
  starting: 'it is starting',
  restoring: 'it is restoring a snapshot',
  catchingUp: 'it is catching up with its leader',
  serving: 'it serves',
  leaderless: 'it has no leader',
  noMember: 'it is no member of the cluster',
  stopping: 'it is stopping',
};

/** What it is judged by. */
export interface Observed {
  readonly leadership: Leadership;
  readonly inspection: Pick<Inspection, 'status' | 'isRestoring' | 'isOutOfTouch' | 'coordinator'>;
}

/**
 * Whether this node is alive, and whether clients should come to it: what balancers, orchestrators
 * and systemd go by. Judged when somebody asks.
 *
 * A failover is no reason to send clients away: what they ask waits for the next leader. So a node
 * that served goes on counting as serving for as long as a failover may take.
 */
export class Condition {
  /** What the start waits for, while it does: discovery, or space on the disk. */
  waitsFor: string | undefined;
  #observed: Observed | undefined;
  #stage: 'starting' | 'running' | 'stopping' = 'starting';
  /**
   * It has had everything that was committed, since it started or was without its state or a
   * leader.
   */
  #hasServed = false;
  #newest: NodeStatus | undefined;
  #silentLooks = 0;
  #timer: NodeJS.Timeout | undefined;

  /** @param node absent until discovery has found the members: see `observe` */
  constructor(node?: Observed) {
    this.#observed = node;
  }

  observe(node: Observed): void {
    this.#observed = node;
  }

  get #node(): Observed {
    assert(this.#observed !== undefined, 'a started node is observed');
    return this.#observed;
  }

  /** A start on a full disk has no status yet, only these events. */
  readonly onEvent: OnEvent = (text, { event }) => {
    if (event === 'diskFull' && this.#stage === 'starting') this.waitsFor = text;
    if (event === 'diskHasSpace') this.waitsFor = undefined;
  };

  /** The consensus runs: there is something to be judged. */
  onStarted(): void {
    this.#stage = 'running';
    this.#timer = setInterval(() => this.look(), HEALTH_LIMITS.lookMs);
    this.#timer.unref();
  }

  onStopping(): void {
    clearInterval(this.#timer);
    this.#stage = 'stopping';
  }

  get phase(): Phase {
    if (this.#stage !== 'running') return this.#stage;
    const { isRestoring, isOutOfTouch, status } = this.#node.inspection;
    const lost = isRestoring ? 'restoring' : this.#isNoMember(status) ? 'noMember' : undefined;
    if (lost !== undefined || isOutOfTouch) {
      this.#hasServed = false;
      return lost ?? 'leaderless';
    }
    if (this.#hasServed) return 'serving';
    const { leaderId } = this.#node.leadership;
    this.#hasServed = this.#hasAll(status);
    if (this.#hasServed) return 'serving';
    return leaderId === NO_NODE ? 'leaderless' : 'catchingUp';
  }

  /** Its state is lost, and no peer has sent one yet. */
  get awaitsDonor(): boolean {
    if (this.phase !== 'restoring') return false;
    const { phase } = this.#node.inspection.status?.repair ?? {};
    return phase === 'waiting' || phase === 'blocked';
  }

  /** False when only a restart can help: its consensus has not been heard of for long. */
  get isAlive(): boolean {
    return this.#silentLooks < HEALTH_LIMITS.silentLooksMax;
  }

  /** Whether requests are answered here, by the leader itself or by one that follows it. */
  serves(as: 'leader' | 'follower'): boolean {
    if (this.phase !== 'serving') return false;
    const { isServing, role } = this.#node.leadership;
    return isServing && (role === 'leader') === (as === 'leader');
  }

  /** How it is, in words for people. */
  get text(): string {
    const { phase, isAlive } = this;
    if (!isAlive) return 'its consensus does not answer';
    if (this.waitsFor !== undefined) return `it is waiting: ${this.waitsFor}`;
    if (phase !== 'serving') return this.#dataTrouble(phase) ?? PHASES[phase];
    if (this.serves('leader')) return 'it leads';
    return this.serves('follower') ? 'it follows' : 'its leader is being replaced';
  }

  /**
   * Called every `lookMs`. Looks are counted, not time: while the whole node stood still, nobody
   * looked either.
   */
  look(): void {
    if (this.#stage !== 'running') return;
    const { status } = this.#node.inspection;
    this.#silentLooks = status === this.#newest ? this.#silentLooks + 1 : 0;
    this.#newest = status;
  }

  #dataTrouble(phase: Phase): string | undefined {
    if (phase === 'starting' || phase === 'stopping') return undefined;
    const { history, repair } = this.#node.inspection.status ?? {};
    const [foreign] = history?.foreign ?? [];
    if (foreign !== undefined && phase === 'leaderless') {
      const other = `node ${serverIdOf(foreign.nodeId)} has ${foreign.description}`;
      return `it is refused: it has ${history?.description}, and ${other}`;
    }
    if (repair?.cause === 'diskFull') return repair.message;
    const doing =
      repair?.phase === 'blocked' ? 'it cannot repair itself' : 'it is repairing itself';
    return repair && `${doing}: ${withServerIds(repair.message)}`;
  }

  #isNoMember(status: NodeStatus | undefined): boolean {
    return status !== undefined && !status.isMember;
  }

  /** Whether what the leader had committed when it was heard last is applied here. */
  #hasAll(status: NodeStatus | undefined): boolean {
    const { isServing, leaderId, role } = this.#node.leadership;
    if (!isServing || status === undefined) return false;
    if (role === 'leader') return true;
    const committed = committedAt(status, leaderId);
    return (
      committed !== undefined && this.#node.inspection.coordinator.lastAppliedIndex >= committed
    );
  }
}

/** undefined when that node has not said it yet. */
function committedAt({ peers }: NodeStatus, leaderId: number): LogIndex | undefined {
  return peers.find(({ nodeId }) => nodeId === leaderId)?.vitals?.vitals.commit;
}
