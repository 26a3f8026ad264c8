import type { LogIndex, NodeId } from '@bellwether/raft';
import { SnapshotTurns } from '../../service/backup/snapshot-turns.ts';
import { isLocalFailure } from '../durable/local-failure.ts';
import { ClusterError, CommandRejected } from '../../shared/errors.ts';
import { SnapshotFailure, type CommittedEntry } from '../../shared/service.ts';
import { readFramedCommand } from './command-frame.ts';
import { entryId, machineFailure, siteOfEntry, SNAPSHOT_CHECK } from './machine-failure.ts';
import type { FailureSite } from './machine-failure.ts';
import type { Applied, Machine } from './machine.ts';
import type { ReplicaComparison } from './replica-comparison.ts';
import type { SnapshotCheck } from './snapshot-check.ts';

export interface ReplicaOptions<Query> {
  readonly comparison?: ReplicaComparison | undefined;
  readonly snapshotCheck?: SnapshotCheck<Query> | undefined;
  readonly skipEntries?: readonly string[] | undefined;
  readonly onEvent?: ((text: string) => void) | undefined;
  /** Receives errors of `snapshot` before the consensus reports them. */
  readonly onSnapshotError?: (error: SnapshotFailure) => void;
}

interface Node {
  readonly id: NodeId;
  readonly hasFailed: () => boolean;
  readonly fail: (error: ClusterError) => void;
}

/**
 * Applies entries, snapshots and restores to this node's state machine, and runs the enabled
 * checks. Exceptions of the state machine affect only this node.
 */
export class Replica<Command, Result, Query, Answer> {
  readonly #machine: Machine<Command, Result, Query, Answer>;
  readonly #node: Node;
  readonly #options: ReplicaOptions<Query>;
  readonly #skippedIndexes: ReadonlySet<LogIndex>;
  readonly #snapshots = new SnapshotTurns();
  #uncompared: [LogIndex, Applied<Result>][] = [];

  constructor(
    machine: Machine<Command, Result, Query, Answer>,
    node: Node,
    options: ReplicaOptions<Query>,
  ) {
    this.#machine = machine;
    this.#node = node;
    this.#options = options;
    this.#skippedIndexes = new Set(options.skipEntries?.map((id) => Number.parseInt(id, 10)));
  }

  /**
   * Applies a command. Returns undefined if that stopped the node.
   *
   * @throws a durable state machine's local failure
   */
  apply(entry: CommittedEntry): Applied<Result> | undefined {
    const { comparison, snapshotCheck } = this.#options;
    let applied: Applied<Result>;
    try {
      applied = this.#execute(entry);
    } catch (cause) {
      if (this.#machine.isDurable && isLocalFailure(cause)) throw cause;
      this.#node.fail(machineFailure(this.#node.id, siteOfEntry(entry), cause));
      return undefined;
    }
    if (applied.outcome === 'done') snapshotCheck?.onCommand();
    if (comparison === undefined || !this.#machine.isCompared) return applied;
    if (this.#machine.isDurable) this.#uncompared.push([entry.index, applied]);
    else this.#compare(entry.index, applied);
    return this.#node.hasFailed() ? undefined : applied;
  }

  /** A durable state machine may complete its results in `commit`, so they are compared after it. */
  afterCommit(outcome: 'done' | 'failed'): void {
    const results = this.#uncompared;
    this.#uncompared = [];
    if (outcome === 'done') for (const [index, applied] of results) this.#compare(index, applied);
  }

  #compare(index: LogIndex, applied: Applied<Result>): void {
    const where = `the result of apply() at index ${index}`;
    this.#guard({ where }, () => this.#options.comparison?.onOutcome(index, applied));
  }

  /** Passes an entry that a durable state already has. Only its version is recorded. */
  skip(entry: CommittedEntry): void {
    const framed = entry.kind === 'command' ? readFramedCommand(entry.payload) : undefined;
    if (framed === undefined || framed.version <= this.#machine.versionUsed) return;
    const where = `the command at index ${entry.index}`;
    this.#guard({ where }, () => this.#machine.require(framed.version));
  }

  afterEntry(index: LogIndex): void {
    const { comparison } = this.#options;
    if (comparison?.isStateDue(index) !== true) return;
    this.#guard({ where: 'digest()' }, () => comparison.onState(index, this.#machine.hashState()));
  }

  /** The check waits for any real snapshot to finish, whose generator does not expect a restore. */
  afterBatch(): void {
    const { snapshotCheck } = this.#options;
    if (snapshotCheck?.isDue !== true || this.#snapshots.isOpen) return;
    this.#guard(SNAPSHOT_CHECK, () => snapshotCheck.check());
  }

  /** @throws SnapshotFailure here or from `next()` */
  beginSnapshot(purpose: 'log' | 'backup' = 'log'): Iterator<Uint8Array> {
    return this.#snapshots.begin(purpose, () => {
      const chunks = this.#snapshotStep(() => this.#machine.snapshot());
      return { next: () => this.#snapshotStep(() => chunks.next()) };
    });
  }

  beginRestore(): void {
    this.#snapshots.beforeRestore();
    this.#options.snapshotCheck?.end();
    this.#guard({ where: 'restore()' }, () => this.#machine.beginRestore());
  }

  restoreChunk(chunk: Uint8Array): void {
    this.#guard({ where: 'restore().write()' }, () => this.#machine.restorePiece(chunk));
  }

  endRestore(): void {
    this.#guard({ where: 'restore().end()' }, () => this.#machine.endRestore());
    this.#options.comparison?.onRestored();
  }

  /** Replicas compare the messages of these rejections, so they must not change between releases. */
  #execute(entry: CommittedEntry): Applied<Result> {
    const { index, term, origin, timeMs } = entry;
    if (this.#skippedIndexes.has(index) && this.#options.skipEntries?.includes(entryId(entry))) {
      const message = `entry ${entryId(entry)} is skipped, because skipEntries names it`;
      this.#options.onEvent?.(message);
      return { outcome: 'rejected', error: new CommandRejected(message) };
    }
    const framed = readFramedCommand(entry.payload);
    if (framed === undefined) throw new TypeError('this is not a command of a state machine');
    const { onlyInTerm, version, command } = framed;
    if (onlyInTerm !== undefined && onlyInTerm !== term) {
      const message = `the command was for term ${onlyInTerm}, and was ordered in term ${term}`;
      return { outcome: 'rejected', error: new ClusterError('LEADERSHIP_LOST', message) };
    }
    this.#machine.require(version);
    return this.#machine.apply(command, { index, term, origin, timeMs });
  }

  /** A snapshot changes no state, so its failure does not stop the node. */
  #snapshotStep<T>(step: () => T): T {
    if (this.#node.hasFailed()) throw new SnapshotFailure('the node has stopped');
    try {
      return step();
    } catch (cause) {
      const message = `the state machine threw in snapshot(): ${String(cause)}`;
      const failure = new SnapshotFailure(message, { cause });
      this.#options.onSnapshotError?.(failure);
      throw failure;
    }
  }

  #guard(site: FailureSite, work: () => void): void {
    if (this.#node.hasFailed()) return;
    try {
      work();
    } catch (cause) {
      this.#node.fail(machineFailure(this.#node.id, site, cause));
    }
  }
}
