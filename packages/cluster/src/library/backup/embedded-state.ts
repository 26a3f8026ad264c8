/* Backups and recovery of a program's state machines. */
import type { Entry, LogIndex } from '@bellwether/raft';
import { COMMAND_HEADER_BYTES, commandOrigin, commandTimeMs } from '../../shared/command.ts';
import { readFramedCommand } from '../embedding/command-frame.ts';
import { Machine } from '../embedding/machine.ts';
import { Replica } from '../embedding/replica.ts';
import { frameSnapshot, SnapshotPieces } from '../embedding/snapshot-frames.ts';
import { ClusterError } from '../../shared/errors.ts';
import { Catalogue } from '../../service/groups/catalogue.ts';
import type { CommittedEntry } from '../../shared/service.ts';
import type { StateMachine } from '../../shared/state-machine.ts';
import { groupLabel, type BackupKind, type Part } from '../../service/backup/image.ts';
import { ARCHIVE_LIMITS } from '../../service/backup/limits.ts';
import type { Replayer, ToInitialState } from '../../service/backup/new-cluster.ts';

/** Replays a group's snapshot and log on a new state machine, as a node does at startup. */
export class EmbeddedReplayer implements Replayer {
  readonly catalogue: Catalogue | undefined;
  readonly #machine: Machine<unknown, unknown, unknown, unknown>;
  readonly #replica: Replica<unknown, unknown, unknown, unknown>;
  readonly #group: string | null;
  #index: LogIndex = 0;

  constructor(
    group: string | null,
    stateMachine: StateMachine<unknown, unknown, unknown>,
    skipEntries?: readonly string[],
  ) {
    this.catalogue = stateMachine instanceof Catalogue ? stateMachine : undefined;
    this.#group = group;
    this.#machine = new Machine(stateMachine);
    this.#replica = offlineReplica(group, this.#machine, skipEntries);
  }

  restore(chunks: Iterable<Uint8Array>, index: LogIndex): void {
    this.#replica.beginRestore();
    for (const chunk of chunks) this.#replica.restoreChunk(chunk);
    this.#replica.endRestore();
    this.#index = index;
  }

  apply(entry: Entry): void {
    this.#index = entry.index;
    if (entry.kind === 'command') this.#replica.apply(committedEntryOf(entry));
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
      throw replayFailure(this.#group, cause, undefined);
    }
  }
}

/** A replica outside a node. It throws what would stop a node. */
export function offlineReplica(
  group: string | null,
  machine: Machine<unknown, unknown, unknown, unknown>,
  skipEntries: readonly string[] | undefined,
): Replica<unknown, unknown, unknown, unknown> {
  const fail = (error: ClusterError): never => {
    throw replayFailure(group, error.cause, error.entry);
  };
  return new Replica(machine, { id: 0, hasFailed: () => false, fail }, { skipEntries });
}

export function committedEntryOf({ index, term, kind, data }: Entry): CommittedEntry {
  const entry = { index, term, kind, isOwn: false, sequence: 0 };
  if (kind !== 'command') return { ...entry, origin: 0, timeMs: 0, payload: data };
  const payload = data.subarray(COMMAND_HEADER_BYTES);
  return { ...entry, origin: commandOrigin(data), timeMs: commandTimeMs(data), payload };
}

export function replayFailure(
  group: string | null,
  cause: unknown,
  entry: ClusterError['entry'],
): ClusterError {
  const where = entry === undefined ? 'a snapshot' : `entry ${entry.index}`;
  const skip = entry === undefined ? '' : `, or pass skipEntries: ['${entry.id}']`;
  const message =
    `the state machine of ${groupLabel(group)} threw at ${where}: ${String(cause)}. ` +
    `Nothing was changed. Use the state machine that wrote the data${skip}`;
  return new ClusterError('STATE_MACHINE_FAILED', message, { cause, entry });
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

/** The bytes that a state machine's `snapshot` yielded, from the chunks of its part. */
export async function* stateBytesOf({ chunks }: Pick<Part, 'chunks'>): AsyncGenerator<Uint8Array> {
  const whole: Uint8Array[] = [];
  const pieces = new SnapshotPieces({ write: (chunk) => void whole.push(chunk), end: () => {} });
  for await (const piece of chunks) {
    pieces.write(piece);
    yield* whole.splice(0);
  }
  pieces.end();
}
