/* Backups and recovery of a program's state machines. */
import type { Entry, LogIndex } from '@bellwether/raft';
import { COMMAND_HEADER_BYTES, commandOrigin, commandTimeMs } from '../command.ts';
import { readFramedCommand } from '../embedding/command-frame.ts';
import { Machine } from '../embedding/machine.ts';
import { Replica } from '../embedding/replica.ts';
import { frameSnapshot } from '../embedding/snapshot-frames.ts';
import { ClusterError } from '../errors.ts';
import { Catalogue } from '../groups/service/catalogue.ts';
import type { StateMachine } from '../state-machine.ts';
import { groupLabel, type BackupKind, type Part } from './image.ts';
import { ARCHIVE_LIMITS } from './limits.ts';
import type { Replayer, ToInitialState } from './new-cluster.ts';

export type AnyStateMachine = StateMachine<unknown, unknown, unknown>;

/** Replays a group's snapshot and log on a new state machine, as a node does at startup. */
export class EmbeddedReplayer implements Replayer {
  readonly catalogue: Catalogue | undefined;
  readonly #machine: Machine<unknown, unknown, unknown, unknown>;
  readonly #replica: Replica<unknown, unknown, unknown, unknown>;
  readonly #group: string | null;
  #index: LogIndex = 0;

  constructor(
    group: string | null,
    stateMachine: AnyStateMachine,
    skipEntries?: readonly string[],
  ) {
    this.catalogue = stateMachine instanceof Catalogue ? stateMachine : undefined;
    this.#group = group;
    this.#machine = new Machine(stateMachine);
    const fail = (error: ClusterError): never => {
      throw this.#failure(error.cause, error.entry);
    };
    const node = { id: 0, hasFailed: () => false, fail };
    this.#replica = new Replica(this.#machine, node, { skipEntries });
  }

  restore(chunks: Iterable<Uint8Array>, index: LogIndex): void {
    this.#replica.beginRestore();
    for (const chunk of chunks) this.#replica.restoreChunk(chunk);
    this.#replica.endRestore();
    this.#index = index;
  }

  apply({ index, term, kind, data }: Entry): void {
    this.#index = index;
    if (kind !== 'command') return;
    const payload = data.subarray(COMMAND_HEADER_BYTES);
    const stamp = { origin: commandOrigin(data), timeMs: commandTimeMs(data) };
    const rest = { isOwn: false, sequence: 0, next: () => false };
    this.#replica.apply({ index, term, kind, payload, ...stamp, ...rest });
  }

  finish(): Promise<Pick<Part, 'index' | 'chunks'>> {
    const chunks = this.catalogue === undefined ? this.#chunks() : [];
    return Promise.resolve({ index: this.#index, chunks });
  }

  *#chunks(): Generator<Uint8Array> {
    try {
      const chunks = this.#machine.snapshot();
      yield* { [Symbol.iterator]: () => chunks };
    } catch (cause) {
      throw this.#failure(cause, undefined);
    }
  }

  #failure(cause: unknown, entry: ClusterError['entry']): ClusterError {
    const where = entry === undefined ? 'a snapshot' : `entry ${entry.index}`;
    const skip = entry === undefined ? '' : `, or pass skipEntries: ['${entry.id}']`;
    const message =
      `the state machine of ${groupLabel(this.#group)} threw at ${where}: ${String(cause)}. ` +
      `Nothing was changed. Use the state machine that wrote the data${skip}`;
    return new ClusterError('STATE_MACHINE_FAILED', message, { cause, entry });
  }
}

/** The index jumps ahead too, because programs use it to order their external writes. */
export const embeddedInitialState =
  (kind: BackupKind): ToInitialState =>
  (part, { terms }, catalogue) => {
    const isCatalogue = kind === 'host' && catalogue !== undefined;
    const chunks = isCatalogue ? frameSnapshot(catalogue.snapshot()) : part.chunks;
    return Promise.resolve({ index: part.index + terms * ARCHIVE_LIMITS.indexesPerTerm, chunks });
  };

/** True if a command logged in `term` belongs to a program's state machine, not to a server. */
export function isEmbeddedCommand(payload: Uint8Array, term: number): boolean {
  return payload[0] === 0 || readFramedCommand(payload)?.onlyInTerm === term;
}

/** The same for the first chunk of a snapshot after its preamble. */
export const isEmbeddedSnapshot = (chunk: Uint8Array): boolean =>
  Buffer.from(chunk.subarray(0, 4)).toString('latin1') === 'BWSM';
