import { existsSync } from 'node:fs';
import { cp, mkdir, mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Entry, LogIndex } from '@bellwether/raft';
import { PRIVATE_DIRECTORY, StorageError } from '@bellwether/storage';
import { decodePreamble } from '../../shared/snapshot-preamble.ts';
import { DurableState } from '../durable/durable-state.ts';
import { isStateDamaged } from '../durable/local-failure.ts';
import { StateDirectory } from '../../service/state-directory.ts';
import { Machine } from '../embedding/machine.ts';
import type { Replica } from '../embedding/replica.ts';
import { versionOfSnapshot } from '../embedding/snapshot-frames.ts';
import { ClusterError, isClusterError } from '../../shared/errors.ts';
import type { DurableStateMachine } from '../../shared/state-machine.ts';
import { entriesOf, type Chain } from '../../service/backup/best-log.ts';
import { committedEntryOf, offlineReplica, replayFailure } from './embedded-state.ts';
import { groupLabel, type Part } from '../../service/backup/image.ts';
import { ARCHIVE_LIMITS } from '../../service/backup/limits.ts';

/** What survives of a durable state machine. */
export interface DurableRemains {
  readonly chain: Chain | undefined;
  /** The states in the stopped nodes' directories, the preferred one first. */
  readonly states: readonly StateDirectory[];
}

type Replayed = AsyncGenerator<Pick<Part, 'index' | 'chunks'>>;

export interface ReplayOptions {
  readonly skipEntries?: readonly string[] | undefined;
  /** Starts from a node's state even if the log could rebuild it, to apply few entries. */
  readonly prefersState?: boolean;
}

/**
 * Rebuilds a durable state in a temporary directory, because the stopped nodes' files are only read:
 * from a snapshot or a copy of a node's state, and then the rest of the log.
 */
export class DurableReplayer {
  readonly #group: string | null;
  readonly #stateMachine: DurableStateMachine<unknown, unknown, unknown>;
  readonly #temporaryDirectory: string;
  readonly #prefersState: boolean;
  readonly #machine: Machine<unknown, unknown, unknown, unknown>;
  readonly #replica: Replica<unknown, unknown, unknown, unknown>;

  constructor(
    group: string | null,
    stateMachine: DurableStateMachine<unknown, unknown, unknown>,
    temporaryDirectory: string,
    { skipEntries, prefersState = false }: ReplayOptions,
  ) {
    this.#prefersState = prefersState;
    this.#group = group;
    this.#stateMachine = stateMachine;
    this.#temporaryDirectory = temporaryDirectory;
    this.#machine = new Machine(stateMachine);
    this.#replica = offlineReplica(group, this.#machine, skipEntries);
  }

  /** Yields the state once. Its files are removed when the iteration continues or ends. */
  replay(remains: DurableRemains): Replayed {
    return this.#built(async (state) => {
      const { chain } = remains;
      await this.#openBase(state, remains);
      if (chain !== undefined) await this.#applyRest(state, entriesOf(chain), chain.end.index);
    });
  }

  /** Like `replay`, for the state at `index`, from a snapshot or else from the empty state. */
  replayTo(
    index: LogIndex,
    base: { readonly index: LogIndex; readonly chunks: (() => Part['chunks']) | undefined },
    entries: AsyncIterable<Entry>,
  ): Replayed {
    return this.#built(async (state) => {
      if (base.chunks === undefined) await state.open();
      else {
        await state.beginRestore();
        for await (const chunk of base.chunks()) await state.restorePiece(chunk);
        await state.openRestored();
        // A backup may have been pinned a few commits after its index was noted.
        await state.completeRestore(Math.max(base.index, state.index));
      }
      if (state.index < index) await this.#applyRest(state, entries, index);
      if (state.index === index) return;
      const message = `the replay from entry ${base.index} ends at entry ${state.index}`;
      throw new ClusterError('RECOVERY_REFUSED', message);
    });
  }

  async *#built(build: (state: DurableState) => Promise<void>): Replayed {
    await mkdir(this.#temporaryDirectory, { ...PRIVATE_DIRECTORY, recursive: true });
    // With the dot, a recovery's target still counts as empty.
    const scratch = await mkdtemp(join(this.#temporaryDirectory, '.bellwether-recovery-'));
    const directory = new StateDirectory(scratch, undefined);
    const state = new DurableState(this.#stateMachine, this.#machine, directory);
    try {
      await build(state);
      yield { index: state.index, chunks: state.snapshot('backup') };
    } catch (cause) {
      const isExplained =
        isClusterError(cause) ||
        cause instanceof StorageError ||
        (cause as { syscall?: string }).syscall;
      throw isExplained ? cause : replayFailure(this.#group, cause, undefined);
    } finally {
      await state.close().catch(() => undefined);
      await rm(scratch, { recursive: true, force: true });
    }
  }

  async #openBase(state: DurableState, { chain, states }: DurableRemains): Promise<void> {
    if (this.#prefersState && chain && (await this.#tryCopy(state, states, chain))) return;
    if (chain?.snapshot === undefined) return state.open();
    const { index } = chain.snapshot;
    const chunks = chain.snapshot.chunks();
    const { isCheckpoint } = decodePreamble(chunks.next().value as Uint8Array | undefined);
    if (isCheckpoint) {
      for (const header of chunks) this.#machine.require(versionOfSnapshot(header));
      return this.#openCopy(state, states, index);
    }
    await state.beginRestore();
    for (const chunk of chunks) await state.restorePiece(chunk);
    await state.endRestore(index);
  }

  /** Leaves no files if it returns false. */
  async #tryCopy(state: DurableState, sources: readonly StateDirectory[], chain: Chain) {
    try {
      const [, header] = chain.snapshot?.chunks() ?? [];
      if (header !== undefined) this.#machine.require(versionOfSnapshot(header));
      await this.#openCopy(state, sources, chain.snapshot?.index ?? 0);
      if (state.index <= chain.end.index) return true;
    } catch (error) {
      if (!isClusterError(error, 'RECOVERY_REFUSED')) throw error;
    }
    await state.close();
    await rm(state.directory.path, { recursive: true, force: true });
    return false;
  }

  async #openCopy(state: DurableState, sources: readonly StateDirectory[], indexMin: LogIndex) {
    const problems: string[] = [];
    for (const { path, isIncomplete } of sources) {
      if (isIncomplete || !existsSync(path)) continue;
      await state.close();
      await rm(state.directory.path, { recursive: true, force: true });
      await cp(path, state.directory.path, { recursive: true });
      try {
        await state.open();
        if (state.index >= indexMin) return;
        problems.push(`${path} ends at index ${state.index}`);
      } catch (error) {
        if (!isStateDamaged(error)) throw error;
        problems.push(`${path} is damaged: ${error.message}`);
      }
    }
    const message =
      `the log of ${groupLabel(this.#group)} needs a state at index ${indexMin} or later, but ` +
      `${problems.join('; ') || 'no directory has one'}. Add more directories, or restore a backup`;
    throw new ClusterError('RECOVERY_REFUSED', message);
  }

  async #applyRest(
    state: DurableState,
    entries: Iterable<Entry> | AsyncIterable<Entry>,
    lastIndex: LogIndex,
  ): Promise<void> {
    for await (const stored of entries) {
      const entry = committedEntryOf(stored);
      if (entry.index <= state.index) {
        this.#replica.skip(entry);
        continue;
      }
      if (entry.kind === 'command') this.#replica.apply(entry);
      const isFull = entry.index - state.index >= ARCHIVE_LIMITS.replayedPerCommit;
      const isLast = entry.index === lastIndex;
      if (isFull || isLast || state.needsCommit) await state.commit(entry.index);
      if (isLast) return;
    }
  }
}
