/*
 * Turns the writes of several keys into one transaction.
 *
 * A znode's version cannot protect a conditional write on its own: it starts at 0 again when the
 * key is deleted and set anew, and ZooKeeper cannot check a czxid. So each key belongs to one of a
 * few guards, `<root>/map-guards/<number>`. Every deletion raises the version of its guard. A
 * conditional write reads the guard before the key, and requires both versions to be unchanged.
 */
import type { Client, Transaction } from '@bellwether/client';
import type { Fence } from '@bellwether/cluster/internal';
import { DATA_LIMITS } from './limits.ts';
import { type Entry, unexpired, UTF8_BYTES_MAX } from './map-entry.ts';

/** One call that changes a key. */
export interface Write {
  /** Only the effect of an `update` depends on the current entry. */
  readonly kind: 'set' | 'delete' | 'update';
  /** Returns the next entry, or `current` to change nothing. Runs once per attempt. */
  readonly apply: (current: Entry | undefined) => Entry | undefined;
  readonly fence: Fence | undefined;
  /** Receives the entry that the write found. */
  readonly resolve: (found: Entry | undefined) => void;
  readonly reject: (error: unknown) => void;
}

export type WriteRequest = Pick<Write, 'kind' | 'apply' | 'fence'>;

/** Consecutive writes of one key, which take effect together. */
export interface KeyWrites {
  readonly key: string;
  readonly path: string;
  readonly writes: readonly Write[];
}

/** The net effect of a key's writes on its znode. */
export interface Change extends KeyWrites {
  readonly before: Entry | undefined;
  readonly after: Entry | undefined;
  /** The version that the znode must have, or -1 for any. */
  readonly version: number;
  /** Those of the writes that it includes. */
  readonly fences: readonly Fence[];
  /** Reports each write's outcome to its caller. */
  readonly settle: () => void;
}

/** The versions of the guards that were read, by number. Undefined: it does not exist yet. */
export type GuardVersions = ReadonlyMap<number, number | undefined>;

export const ANY_VERSION = -1;
/** An upper bound on an operation's size without its path and data, including that of its guard. */
const OPERATION_BYTES = 128;

export function isConditional({ writes }: KeyWrites): boolean {
  return writes.some(({ kind }) => kind === 'update');
}

/** The 32-bit FNV-1a hash of the key's UTF-16 code units, modulo the number of guards. */
export function guardOf(key: string): number {
  let hash = 0x81_1c_9d_c5;
  for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ key.charCodeAt(i), 0x01_00_01_93);
  return (hash >>> 0) % DATA_LIMITS.guardCount;
}

/** Runs a key's writes in order. One that throws fails alone. An expired entry is dropped. */
export function planChange(
  job: KeyWrites,
  before: Entry | undefined,
  version: number,
  wallMs: () => number,
): Change {
  let after = unexpired(before, wallMs);
  const fences: Fence[] = [];
  const outcomes = job.writes.map((write) => {
    const found = after;
    try {
      const refusal = write.fence?.refusal;
      if (refusal !== undefined) throw refusal;
      after = write.apply(found);
      if (write.fence !== undefined) fences.push(write.fence);
      return () => write.resolve(found);
    } catch (error) {
      return () => write.reject(error);
    }
  });
  const { key, path, writes } = job;
  const settle = (): void => outcomes.forEach((report) => report());
  return {
    key,
    path,
    writes,
    before,
    after,
    fences,
    settle,
    version: isConditional(job) ? version : ANY_VERSION,
  };
}

/** An upper bound on the size of their transaction. */
export function bytesOf(changes: readonly Change[]): number {
  let bytes = 0;
  for (const { path, after } of changes) {
    bytes += OPERATION_BYTES + path.length + (after?.text.length ?? 0) * UTF8_BYTES_MAX;
  }
  return bytes;
}

export function buildTransaction(
  client: Client,
  changes: readonly Change[],
  guardsPath: string,
  guards: GuardVersions,
): Transaction {
  const transaction = client.multi();
  const checked = new Set<number>();
  const raised = new Set<number>();
  for (const { key, path, before, after, version } of changes) {
    if (before === undefined) {
      transaction.create(path, after?.text);
      continue;
    }
    if (version !== ANY_VERSION) checked.add(guardOf(key));
    if (after === undefined) raised.add(guardOf(key));
    if (after === undefined) transaction.delete(path, { version });
    else transaction.setData(path, after.text, { version });
  }
  for (const guard of new Set([...checked, ...raised])) {
    const path = `${guardsPath}/${guard}`;
    const seen = guards.get(guard);
    const version = checked.has(guard) ? seen! : ANY_VERSION;
    if (guards.has(guard) && seen === undefined) transaction.create(path, '');
    else if (raised.has(guard)) transaction.setData(path, '', { version });
    else transaction.check(path, { version });
  }
  return transaction;
}
