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
  /** Says which of the node's own names it waits for. */
  #nameWait: string | undefined;
  #defaultGroup: ReplicaCondition | undefined;
  #groups: NodeGroups | undefined;
  #stage: 'starting' | 'running' | 'stopping' = 'starting';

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

  /** A consensus that waits for space or for its name has no status yet, only these events. */
  readonly onEvent: OnEvent = (text, { event, finding }) => {
    if (event === 'diskFull' && this.#stage === 'starting') {
      this.waitsFor = text;
      this.#startingCode = finding === 'noDescriptors' ? finding : 'diskFull';
    } else if (event === 'diskHasSpace') {
      this.waitsFor = undefined;
      this.#startingCode = 'starting';
    } else if (event === 'waitingForName') this.onNameWait(text);
  };

  /** @param text undefined ends the wait */
  onNameWait(text: string | undefined): void {
    this.#nameWait = text;
  }

  /** True while the start depends on something outside this node. */
  get isWaiting(): boolean {
    return (this.#nameWait ?? this.waitsFor) !== undefined;
  }

  /** For peers and commands that ask before the node has a view. */
  get starting(): Starting {
    const code = this.#nameWait === undefined ? this.#startingCode : 'unresolvedName';
    return { code, text: this.text };
  }

  /** A server restarts its node within the process to rejoin a cluster. */
  onStarting(): void {
    this.#stage = 'starting';
    this.#defaultGroup = undefined;
    this.#groups = undefined;
  }

  onStarted(): void {
    this.#stage = 'running';
  }

  onStopping(): void {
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
    return (this.replica?.status?.consensusSilentMs ?? 0) < HEALTH_LIMITS.silentMsMax;
  }

  serves(as: 'leader' | 'follower'): boolean {
    return this.#stage === 'running' && this.#running.serves(as);
  }

  get text(): string {
    if (this.#nameWait !== undefined) return `the node is ${this.#nameWait}`;
    if (this.waitsFor !== undefined) return `the node is waiting: ${this.waitsFor}`;
    const missing = this.#missingCopy;
    if (missing !== undefined) return `${PHASE_TEXTS.rebuilding}: ${missing}`;
    return this.#stage === 'running' ? this.#running.text : PHASE_TEXTS[this.#stage];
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
