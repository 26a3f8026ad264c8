import type { LogIndex } from '@bellwether/raft';
import type { Log } from '@bellwether/storage';
import { LIMITS } from '../../shared/limits.ts';
import type { LocalNode } from './local-node.ts';

interface Owner extends Pick<LocalNode, 'core' | 'transport'> {
  readonly log: Log;
}

/** The entries up to the result exceed `keptBytes`, assuming that all have the same size. */
export function surplusOver(log: Log, keptBytes: number): LogIndex {
  const entries = log.lastIndex() - log.firstIndex() + 1;
  return log.lastIndex() - Math.ceil((entries * keptBytes) / Math.max(1, log.logBytes));
}

/**
 * The last entry that no connected follower still needs, while the log is within `bytesMax`. Without
 * this limit, the log would move on during a long transfer, and the follower would need another copy.
 */
export function lastUnneeded({ core, log, transport }: Owner, bytesMax: number): LogIndex {
  if (core.role !== 'leader' || log.logBytes > bytesMax) return Infinity;
  let releasable = Infinity;
  for (const { nodeId, state, snapshotIndex, match, next } of core.state.tracker.peers) {
    const held = { snapshot: snapshotIndex, replicate: match, probe: next - 1 }[state];
    const isFollowing = held >= log.firstIndex() - 1 && transport.isConnected(nodeId);
    if (isFollowing) releasable = Math.min(releasable, held);
  }
  return releasable;
}

/**
 * Decides the kind of a durable state machine's next snapshot. The log is compacted with
 * checkpoints, which cost a flush. The state is copied only when a peer needs it, and that copy is
 * replaced by a checkpoint once it has served.
 */
export class Checkpoints {
  readonly #owner: Owner;
  readonly #keptBytes: number;
  #waiting: ((isSendable: boolean) => void)[] = [];
  /** The index of the latest checkpoint; undefined after a copy. */
  #index: LogIndex | undefined;
  #copyBytes = 0;
  #isCopyUnneeded = false;

  /** @param keptBytes the size of the log that is kept for peers that were briefly away */
  constructor(owner: Owner, keptBytes: number) {
    this.#owner = owner;
    this.#keptBytes = keptBytes;
  }

  /** True if the log's newest snapshot is a checkpoint. */
  get isNewest(): boolean {
    return this.#index === this.#owner.log.snapshot().index;
  }

  /** True if the next snapshot must be a copy of the state. */
  get isStateWanted(): boolean {
    return this.#waiting.length > 0;
  }

  /** Checkpoints are frequent, because a restart reads every entry after the newest. */
  isDue(bytesSinceSnapshot: number): boolean {
    return this.#isCopyUnneeded || bytesSinceSnapshot >= this.#keptBytes * LIMITS.checkpointShare;
  }

  get surplusIndex(): LogIndex {
    return surplusOver(this.#owner.log, this.#keptBytes);
  }

  get releasableIndex(): LogIndex {
    return lastUnneeded(this.#owner, Math.max(LIMITS.heldLogBytesMin, this.#copyBytes));
  }

  awaitState(onDone: (isSendable: boolean) => void): void {
    this.#waiting.push(onDone);
  }

  /** A checkpoint has been written, or found at startup. */
  onCheckpoint(index: LogIndex): void {
    this.#index = index;
    this.#isCopyUnneeded = false;
  }

  onStateCopied(bytes: number): void {
    this.#index = undefined;
    this.#copyBytes = bytes;
    this.#isCopyUnneeded = false;
    this.#settle(true);
  }

  /** The newest snapshot is a copy that a peer has installed, or that the service has. */
  onCopyUsed(): void {
    this.#isCopyUnneeded = !this.isNewest;
  }

  /** A peer's snapshot has become the newest, perhaps at the index of a checkpoint. */
  onStateReplaced(): void {
    this.#index = undefined;
  }

  onAbandoned(): void {
    this.#settle(false);
  }

  onFailed(): void {
    this.#isCopyUnneeded = false;
  }

  #settle(isSendable: boolean): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const onDone of waiting) onDone(isSendable);
  }
}
