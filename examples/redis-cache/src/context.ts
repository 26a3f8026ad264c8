import type { ReadConsistency } from 'bellwether';
import type { CacheCluster, Command, Entry, Result } from './cache.ts';
import { RespError, type Reply } from './resp.ts';

/** The context in which a request is executed. */
export interface RequestContext {
  readonly cluster: CacheCluster;
  /** The consistency of reads. */
  readonly consistency: ReadConsistency;
}

export const text = (bytes: Buffer | undefined): string => bytes?.toString('latin1') ?? '';

export const upper = (bytes: Buffer | undefined): string => text(bytes).toUpperCase();

/** @throws RespError */
export function integer(bytes: Buffer | undefined): number {
  const value = Number(text(bytes));
  if (Number.isSafeInteger(value)) return value;
  throw new RespError('ERR value is not an integer or out of range');
}

export const propose = ({ cluster }: RequestContext, command: Command): Promise<Result> =>
  cluster.propose(command);

/** Reads the entries of these keys, or of all keys. */
export function read(
  { cluster, consistency }: RequestContext,
  keys?: readonly Buffer[],
): Promise<readonly (Entry | undefined)[]> {
  const wanted = keys === undefined ? {} : { keys: keys.map(text) };
  return cluster.read({ ...wanted, nowMs: Date.now() }, { consistency });
}

export const valueOf = (entry: Entry | undefined): Reply =>
  entry === undefined ? null : Buffer.from(entry.value, 'latin1');

/** A node's client address, taken from its note. */
export function addressOf({ cluster }: RequestContext, nodeId: number): readonly [string, string] {
  const member = cluster.members?.members.find(({ id }) => id === nodeId);
  const { hostname, port } = new URL(member?.note ?? 'redis://127.0.0.1:0');
  return [hostname, port];
}
