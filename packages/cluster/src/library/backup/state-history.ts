/* Past states of a durable state machine, from one node's history and from backups. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Entry, LogIndex } from '@bellwether/raft';
import { type GroupId, type HistoryBase, type LogHistory, StorageError } from '@bellwether/storage';
import { isTreeBackup, unpackedFile } from '../../service/backup/archive-file.ts';
import { decodeArchive } from '../../service/backup/archive.ts';
import type { Part } from '../../service/backup/image.ts';
import { COMMAND_HEADER_BYTES, commandTimeMs } from '../../shared/command.ts';
import { ClusterError } from '../../shared/errors.ts';
import { readFramedCommand } from '../embedding/command-frame.ts';
import type { DurableReplayer } from './durable-replayer.ts';
import { stateBytesOf } from './embedded-state.ts';
import { timeOfSnapshot } from './history-bases.ts';

export interface LogPosition {
  readonly index: LogIndex;
  readonly timeMs: number;
}

/** The state can be rebuilt at every entry from `from` to `to`. */
export interface StateRange {
  readonly from: LogPosition;
  readonly to: LogPosition;
}

interface Base extends HistoryBase {
  /** Undefined for the empty state. */
  readonly timeMs: number | undefined;
  readonly chunks: (() => Part['chunks']) | undefined;
}

type OnCommand = (position: LogPosition, command: Uint8Array) => void;

export class StateHistory {
  /** Describes the files that could not be used. */
  readonly problems = new Set<string>();
  readonly #log: LogHistory;
  /** Oldest first. */
  readonly #bases: Base[];

  constructor(log: LogHistory) {
    this.#log = log;
    this.#bases = log.bases.flatMap((base): Base[] => {
      const timeMs = timeOfSnapshot(log, base);
      if (base.file === undefined) return [{ ...base, timeMs, chunks: undefined }];
      return timeMs === undefined
        ? []
        : [{ ...base, timeMs, chunks: () => snapshotChunks(log, base) }];
    });
  }

  /** Ignores a backup of another history than `tag`, or without the group. */
  async addBackup(
    file: string,
    tag: string | undefined,
    group: GroupId | undefined,
  ): Promise<void> {
    async function* part(): AsyncGenerator<Part> {
      const bytes = unpackedFile(file);
      try {
        const { manifest, parts } = await decodeArchive(file, bytes);
        const name =
          group === undefined ? null : manifest.groups.find(({ id }) => id === group)?.name;
        if (name === undefined || tag === undefined || manifest.history !== tag) return;
        for await (const each of parts) if (each.group === name) yield each;
      } finally {
        await bytes.return(undefined);
      }
    }
    async function* chunks(): AsyncGenerator<Uint8Array> {
      for await (const each of part()) yield* each.chunks;
    }
    await this.#unlessLost(async () => {
      // An application writes that format until it has its first group.
      if (await isTreeBackup(file)) return;
      for await (const { index, timeMs } of part()) {
        this.#bases.push({ index, timeMs, chunks, file: undefined });
        break;
      }
    });
    this.#bases.sort((a, b) => a.index - b.index);
  }

  /** Reads the log. Returns its ranges, oldest first, and passes their commands to `onCommand`. */
  async scan(onCommand: OnCommand): Promise<readonly StateRange[]> {
    const ranges: StateRange[] = [];
    for (const base of this.#bases) {
      if (base.index <= (ranges.at(-1)?.to.index ?? -1)) continue;
      const range = await this.#scanFrom(base, onCommand);
      if (range !== undefined) ranges.push(range);
    }
    return ranges;
  }

  /**
   * Passes the bytes of the state's snapshot at `index`, which lies in `range`, to `use`.
   *
   * @param onReplayed gets the size of each piece that is read for the replay
   * @throws ClusterError RECOVERY_REFUSED, STATE_MACHINE_FAILED; the errors of `use`
   */
  async withStateAt(
    index: LogIndex,
    range: StateRange,
    replayer: DurableReplayer,
    use: (bytes: AsyncIterable<Uint8Array>) => Promise<void>,
    onReplayed: (bytes: number) => void = () => undefined,
  ): Promise<void> {
    const usable = this.#bases.filter((it) => it.index >= range.from.index && it.index <= index);
    for (const base of usable.toReversed()) {
      const { chunks: read } = base;
      const chunks = read && (() => observed(read(), (it) => onReplayed(it.length)));
      const entries = flattened(this.#log.entriesAfter(base));
      const states = replayer.replayTo(
        index,
        { index: base.index, chunks },
        observed(entries, ({ data }) => onReplayed(data.length)),
      );
      const next = await this.#unlessLost(() => states.next());
      if (next?.done !== false) continue;
      try {
        return await use(stateBytesOf(next.value));
      } finally {
        await states.return(undefined);
      }
    }
    const message = `entry ${index} cannot be reached: ${[...this.problems].join('; ')}`;
    throw new ClusterError('RECOVERY_REFUSED', message);
  }

  async #scanFrom(base: Base, onCommand: OnCommand): Promise<StateRange | undefined> {
    let { index, timeMs } = base;
    let fromMs = timeMs;
    await this.#unlessLost(async () => {
      for await (const { kind, data, ...entry } of flattened(this.#log.entriesAfter(base))) {
        index = entry.index;
        if (kind !== 'command') continue;
        timeMs = commandTimeMs(data);
        fromMs = Math.min(fromMs ?? timeMs, timeMs);
        const framed = readFramedCommand(data.subarray(COMMAND_HEADER_BYTES));
        if (framed !== undefined) onCommand({ index, timeMs }, framed.command);
      }
    });
    if (fromMs === undefined || timeMs === undefined) return undefined;
    return { from: { index: base.index, timeMs: fromMs }, to: { index, timeMs } };
  }

  /** Resolves with undefined if a file is damaged, or was removed meanwhile. */
  async #unlessLost<T>(read: () => Promise<T>): Promise<T | undefined> {
    try {
      return await read();
    } catch (error) {
      const { code = '', message } = error as NodeJS.ErrnoException;
      const isDamaged = error instanceof StorageError && code !== 'newerFormat';
      if (!isDamaged && !LOST.includes(code)) throw error;
      this.problems.add(isDamaged ? `${error.file} is damaged` : message);
      return undefined;
    }
  }
}

const LOST = ['ENOENT', 'BAD_BACKUP', 'STATE_DAMAGED', 'RECOVERY_REFUSED'];

/** Without the preamble. */
export function* snapshotChunks(log: LogHistory, base: HistoryBase): Generator<Uint8Array> {
  const reader = log.openSnapshot(base);
  try {
    reader?.readChunk();
    for (let chunk = reader?.readChunk(); chunk; chunk = reader?.readChunk()) yield chunk;
  } finally {
    reader?.close();
  }
}

async function* observed<Item>(
  items: Iterable<Item> | AsyncIterable<Item>,
  onItem: (item: Item) => void,
): AsyncGenerator<Item> {
  for await (const item of items) {
    onItem(item);
    yield item;
  }
}

/** Pauses between the lists, so that a signal can end the work. */
async function* flattened(lists: Iterable<readonly Entry[]>): AsyncGenerator<Entry> {
  for (const entries of lists) {
    yield* entries;
    await nextTurn();
  }
}
