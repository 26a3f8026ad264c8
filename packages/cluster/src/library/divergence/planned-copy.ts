import { realTime } from '@bellwether/basics';
import type { LogIndex, NodeId } from '@bellwether/raft';
import type { ConsensusClient } from '../../service/channel/consensus-client.ts';
import type { Choice } from '../../service/comparison-file.ts';
import type { StateDirectory } from '../../service/state-directory.ts';
import { EMBEDDING_LIMITS } from '../../shared/embedding/limits.ts';
import type { Notice } from './peer-notices.ts';

export interface CopyParts {
  readonly consensus: Pick<ConsensusClient, 'nodeId' | 'status' | 'pendingBytes' | 'copyState'>;
  readonly service: {
    readonly appliedIndex: LogIndex;
    /** Queues new proposals until the returned function is called. */
    holdProposals(): () => void;
    onOutage(outage: 'rebuild'): void;
  };
  /** Undefined for a state in memory. */
  readonly directory: Pick<StateDirectory, 'keepAtNextClear'> | undefined;
  readonly warn: (text: string) => void;
}

interface Attempt {
  readonly choice: Choice;
  readonly beganMs: number;
  readonly release: () => void;
  isRequested: boolean;
}

const order = (a: Choice, b: Choice): number =>
  a.index - b.index || a.timeMs - b.timeMs || a.keep - b.keep;

/** Carries out a choice. The replicas copy one at a time, so that the others keep serving. */
export class PlannedCopy {
  readonly #parts: CopyParts;
  #choice: Choice | undefined;
  #attempt: Attempt | undefined;

  constructor(parts: CopyParts, stored: Choice | undefined) {
    this.#parts = parts;
    this.#choice = stored;
  }

  get choice(): Choice | undefined {
    return this.#choice;
  }

  get isCopying(): boolean {
    return this.#attempt !== undefined;
  }

  /** Those of `nodes` that have yet to copy; none unless one of `nodes` has the chosen state. */
  pendingAmong(nodes: readonly NodeId[]): readonly NodeId[] {
    const choice = this.#choice;
    if (choice === undefined || !donorsOf(choice).some((id) => nodes.includes(id))) return [];
    return choice.nodes.filter((id) => nodes.includes(id) && !choice.copied.includes(id));
  }

  /** Commutative and idempotent. Returns true if `other` replaces the known choice. */
  merge(other: Choice): boolean {
    const own = this.#choice;
    const isNewer = own === undefined || order(other, own) > 0;
    if (isNewer) this.#choice = other;
    else if (order(other, own) === 0) {
      this.#choice = { ...own, copied: [...new Set([...own.copied, ...other.copied])] };
    }
    return isNewer;
  }

  tick(live: ReadonlyMap<NodeId, Notice>): void {
    const choice = this.#choice;
    if (choice === undefined || this.#attempt?.isRequested === true) return;
    const isOutdated = this.#attempt !== undefined && order(this.#attempt.choice, choice) !== 0;
    if (isOutdated || !this.#isOwnTurn(choice, live)) return this.#end();
    const { consensus, service } = this.#parts;
    const nowMs = realTime.nowMs();
    // A snapshot would hide the results of the commands in flight from their callers.
    this.#attempt ??= {
      choice,
      beganMs: nowMs,
      release: service.holdProposals(),
      isRequested: false,
    };
    const { comparisonMs, noticeMs } = EMBEDDING_LIMITS;
    const waitMs = consensus.pendingBytes === 0 ? comparisonMs / 2 : noticeMs;
    if (nowMs - this.#attempt.beganMs < waitMs) return;
    this.#attempt.isRequested = true;
    this.#request(choice);
  }

  /** Returns true if the restore was this node's copy. */
  onRestored(): boolean {
    const attempt = this.#attempt;
    if (attempt?.isRequested !== true) return false;
    this.merge({ ...attempt.choice, copied: [this.#parts.consensus.nodeId] });
    this.#end();
    return true;
  }

  #isOwnTurn(choice: Choice, live: ReadonlyMap<NodeId, Notice>): boolean {
    const { consensus, service } = this.#parts;
    const { nodeId, status } = consensus;
    if (this.pendingAmong([nodeId, ...live.keys()])[0] !== nodeId) return false;
    if (status.repair !== undefined || !status.leadership.isServing) return false;
    // A peer that knows of no choice, or of another, might be about to copy from this node.
    const agrees = (peer: Notice): boolean =>
      !peer.isCopying && peer.choice !== undefined && order(peer.choice, choice) === 0;
    return service.appliedIndex >= choice.index && [...live.values()].every(agrees);
  }

  #request(choice: Choice): void {
    const { consensus, service, directory, warn } = this.#parts;
    directory?.keepAtNextClear((path) =>
      warn(`the files of the replaced state are kept in ${path}`),
    );
    const reason = `the replicas differ, and the state of node ${choice.keep} is kept`;
    consensus.copyState(reason, donorsOf(choice));
    service.onOutage('rebuild');
  }

  #end(): void {
    this.#attempt?.release();
    this.#attempt = undefined;
  }
}

const donorsOf = ({ keep, copied }: Choice): readonly NodeId[] => [keep, ...copied];
