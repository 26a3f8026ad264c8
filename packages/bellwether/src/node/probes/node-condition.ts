import type { NodeStatus } from '@bellwether/cluster';
import { missingCopyOf, missingVoteOf, type OnEvent } from '@bellwether/cluster/internal';
import { assert } from '../../common/assert.ts';
import { withServerIds } from '../../common/server-id.ts';
import type { Starting, StartingCode } from '../../remote/reports/node-view.ts';
import type { NodeGroups } from '../groups/node-groups.ts';
import { HEALTH_LIMITS } from '../limits.ts';
import type { Replica } from '../replica.ts';
import {
  type Condition,
  isCurrent,
  type Phase,
  PHASE_TEXTS,
  ReplicaCondition,
} from './replica-condition.ts';

/**
 * The node's liveness and readiness, for load balancers, orchestrators and systemd. It is ready when
 * its default group serves and it has its copies, because the next node may then be taken down.
 */
export class NodeCondition implements Condition {
  /** The reason why the start is waiting: discovery, or a full disk. */
  waitsFor: string | undefined;
  #startingCode: StartingCode = 'starting';
  #defaultGroup: ReplicaCondition | undefined;
  #groups: NodeGroups | undefined;
  #stage: 'starting' | 'running' | 'stopping' = 'starting';
  #lastStatus: NodeStatus | undefined;
  #missedChecks = 0;
  #timer: NodeJS.Timeout | undefined;

  /** The default group; undefined until discovery has found the members. */
  get replica(): Replica | undefined {
    return this.#defaultGroup?.replica;
  }

  get groups(): NodeGroups | undefined {
    return this.#groups;
  }

  observe(replica: Replica, groups?: NodeGroups): void {
    this.#defaultGroup = new ReplicaCondition(replica, () => isCurrent(replica));
    this.#groups = groups;
  }

  /** A start on a full disk has no status yet, only these events. */
  readonly onEvent: OnEvent = (text, { event, finding }) => {
    if (event === 'diskFull' && this.#stage === 'starting') {
      this.waitsFor = text;
      this.#startingCode = finding === 'noDescriptors' ? finding : 'diskFull';
    } else if (event === 'diskHasSpace') {
      this.waitsFor = undefined;
      this.#startingCode = 'starting';
    }
  };

  /** For peers and commands that ask before the node has a view. */
  get starting(): Starting {
    return { code: this.#startingCode, text: this.text };
  }

  onStarted(): void {
    this.#stage = 'running';
    this.#timer = setInterval(() => this.checkConsensus(), HEALTH_LIMITS.checkMs).unref();
  }

  onStopping(): void {
    clearInterval(this.#timer);
    this.#stage = 'stopping';
  }

  get phase(): Phase {
    if (this.#missingCopy !== undefined) return 'rebuilding';
    return this.#stage === 'running' ? this.#running.phase : this.#stage;
  }

  /** The node has lost its state, and no peer has sent a snapshot yet. */
  get awaitsDonor(): boolean {
    if (this.phase !== 'restoring') return false;
    const { phase } = this.replica?.status?.repair ?? {};
    return phase === 'waiting' || phase === 'blocked';
  }

  /** False when only a restart can help, because the consensus has stopped reporting. */
  get isAlive(): boolean {
    return this.#missedChecks < HEALTH_LIMITS.missedChecksMax;
  }

  serves(as: 'leader' | 'follower'): boolean {
    return this.#stage === 'running' && this.#running.serves(as);
  }

  get text(): string {
    if (!this.isAlive) return "the node's consensus is not responding";
    if (this.waitsFor !== undefined) return `the node is waiting: ${this.waitsFor}`;
    const missing = this.#missingCopy;
    if (missing !== undefined) return `${PHASE_TEXTS.rebuilding}: ${missing}`;
    return this.#stage === 'running' ? this.#running.text : PHASE_TEXTS[this.#stage];
  }

  /** Counts missed checks rather than time, so that a pause of the whole node does not count. */
  checkConsensus(): void {
    if (this.#stage !== 'running') return;
    const status = this.replica?.status;
    this.#missedChecks = status === this.#lastStatus ? this.#missedChecks + 1 : 0;
    this.#lastStatus = status;
  }

  get #missingCopy(): string | undefined {
    if (this.#stage !== 'running' || this.#running.phase !== 'serving') return undefined;
    const status = this.replica?.status;
    const own = status && (missingCopyOf(status) ?? missingVoteOf(status));
    return own === undefined ? this.#groups?.missingCopy : withServerIds(own);
  }

  get #running(): ReplicaCondition {
    assert(this.#defaultGroup !== undefined, 'a running node is observed');
    return this.#defaultGroup;
  }
}
