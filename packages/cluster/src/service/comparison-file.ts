/*
 * What a replica remembers of the comparison with its peers, in its data directory:
 *
 *     comparison.json, comparison-<group>.json    { format: 1, tag, ...ComparisonRecord }
 *     <that name>.keep                            an operator asks to keep this replica's state
 */
import {
  close,
  fsync,
  openSync,
  readFileSync,
  renameSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import type { LogIndex, NodeId } from '@bellwether/raft';
import { PRIVATE_FILE, type GroupId } from '@bellwether/storage';
import { historyTag } from './backup/other-history.ts';

/** How a replica differs from one peer. */
export interface Difference {
  readonly peer: NodeId;
  /** The entry at which it was first seen. */
  readonly index: LogIndex;
  readonly subjects: readonly string[];
  /** Present if writes had different outcomes: the two engines when that was first seen. */
  readonly outcomes?: { readonly own: string; readonly theirs: string };
}

/** The decision that `nodes` replace their states with that of `keep`. */
export interface Choice {
  /** The applied index and the time of the deciding node, which order the choices. */
  readonly index: LogIndex;
  readonly timeMs: number;
  readonly keep: NodeId;
  readonly nodes: readonly NodeId[];
  readonly copied: readonly NodeId[];
}

export interface ComparisonRecord {
  /** The software that executes the commands, such as 'SQLite 3.49.1'. */
  readonly engine?: string | undefined;
  /** True from a change or a mixture of engines until the replicas are known to be equal. */
  readonly wasMixed: boolean;
  /** The index at which a peer's snapshot last replaced the state. */
  readonly copiedIndex: LogIndex;
  /** Only those that no majority repairs. */
  readonly differences: readonly Difference[];
  readonly choice?: Choice | undefined;
}

const FORMAT = 1;

export const COMPARISON_FILE = /^comparison-(\d+)\.json/;

export class ComparisonFile {
  readonly requestPath: string;
  readonly #path: string;
  readonly #dataDir: string;

  constructor(dataDir: string, group: GroupId | undefined) {
    this.#dataDir = dataDir;
    this.#path = join(dataDir, `comparison${group === undefined ? '' : `-${group}`}.json`);
    this.requestPath = `${this.#path}.keep`;
  }

  /** Undefined if it is missing, unreadable, or from another history. */
  load(): ComparisonRecord | undefined {
    try {
      type Stored = ComparisonRecord & { readonly format: number; readonly tag?: string };
      const { format, tag, ...record } = JSON.parse(readFileSync(this.#path, 'utf8')) as Stored;
      const isOwn = tag === undefined || tag === historyTag({ dataDir: this.#dataDir });
      return format === FORMAT && isOwn && Array.isArray(record.differences) ? record : undefined;
    } catch {
      return undefined;
    }
  }

  /** Only the flush uses libuv's pool, for which a node that stops must not wait. */
  save(record: ComparisonRecord): void {
    try {
      const stored = { format: FORMAT, tag: historyTag({ dataDir: this.#dataDir }), ...record };
      const unfinished = `${this.#path}.tmp`;
      writeFileSync(unfinished, `${JSON.stringify(stored)}\n`, PRIVATE_FILE);
      renameSync(unfinished, this.#path);
      const descriptor = openSync(this.#path, 'r+');
      fsync(descriptor, () => close(descriptor, () => undefined));
    } catch {
      // The peers have their side of the record.
    }
  }

  /** Removes an operator's request. Returns false if there was none. */
  takeRequest(): boolean {
    try {
      unlinkSync(this.requestPath);
      return true;
    } catch {
      return false;
    }
  }
}
