import {
  type Client,
  type DataAndStat,
  isClientError,
  type Stat,
  type WatchEvent,
} from '@bellwether/client';
import { UserError } from '../../common/user-error.ts';
import { forTerminal, nameForTerminal, statLines, textOf } from './text.ts';

export interface Output {
  /** Control characters are escaped on a terminal; a pipe gets the raw bytes. */
  readonly isTerminal: boolean;
  write(text: string | Uint8Array): void;
}

export const STANDARD_OUTPUT: Output = {
  isTerminal: process.stdout.isTTY,
  write: (text) => void process.stdout.write(text),
};

export interface GetOptions {
  readonly stat: boolean;
  readonly json: boolean;
}

export interface SetOptions {
  /** The request fails unless the znode has this version. */
  readonly ifVersion?: number;
}

export interface CreateOptions {
  readonly parents: boolean;
  readonly sequential: boolean;
  readonly ephemeral?: boolean;
  readonly ttl?: number;
}

export interface DeleteOptions extends SetOptions {
  readonly recursive: boolean;
}

export interface ListOptions {
  readonly long: boolean;
  readonly json: boolean;
}

export interface WatchOptions {
  readonly recursive: boolean;
  readonly json: boolean;
  /** Stop after this many events. */
  readonly count?: number;
}

/** Prints a znode's data, followed by a newline only on a terminal. */
export async function get(
  client: Client,
  path: string,
  options: GetOptions,
  output: Output,
): Promise<void> {
  const found = await client.getData(path);
  if (options.json) return writeJson(output, { path, ...dataForJson(found), stat: found.stat });
  const data = found.data ?? new Uint8Array(0);
  if (options.stat) output.write(`${statLines(found.stat).join('\n')}\n\n`);
  if (!output.isTerminal) return output.write(data);
  const text = forTerminal(data);
  output.write(text === '' || text.endsWith('\n') ? text : `${text}\n`);
}

/** UTF-8 data as text, and anything else as base64. */
function dataForJson({ data }: DataAndStat): Readonly<Record<string, string | null>> {
  if (data === null) return { data: null };
  const text = textOf(data);
  return text === undefined ? { base64: Buffer.from(data).toString('base64') } : { data: text };
}

export async function set(
  client: Client,
  path: string,
  data: Uint8Array | string,
  { ifVersion: version }: SetOptions,
  output: Output,
): Promise<void> {
  const stat = await client.setData(path, data, version === undefined ? {} : { version });
  output.write(`version ${stat.version}\n`);
}

/** Prints the created path, which the server extends for a sequential znode. */
export async function create(
  client: Client,
  path: string,
  data: Uint8Array | string,
  options: CreateOptions,
  output: Output,
): Promise<void> {
  const { parents, sequential, ephemeral = false, ttl } = options;
  const above = path.slice(0, path.lastIndexOf('/'));
  if (parents && above !== '') await client.ensurePath(above);
  const created = await client.create(path, data, {
    sequential,
    kind: ephemeral ? 'ephemeral' : 'persistent',
    ...(ttl !== undefined && { ttlMs: ttl }),
  });
  output.write(`${nameForTerminal(created.path)}\n`);
}

export async function remove(
  client: Client,
  path: string,
  { recursive, ifVersion: version }: DeleteOptions,
): Promise<void> {
  if (!recursive) return client.delete(path, version === undefined ? {} : { version });
  if (version !== undefined)
    throw new UserError('--if-version cannot be combined with --recursive', 2);
  if ((await client.exists(path)) === null) throw new UserError(`${path} does not exist`);
  await client.deleteTree(path);
}

/** Prints the sorted names; with `long`, also the size and child count of each readable znode. */
export async function list(
  client: Client,
  path: string,
  options: ListOptions,
  output: Output,
): Promise<void> {
  const { children } = await client.getChildren(path);
  const names = children.toSorted();
  if (!options.long) {
    if (options.json) return writeJson(output, names);
    return output.write(names.map((name) => `${nameForTerminal(name)}\n`).join(''));
  }
  const above = path === '/' ? '' : path;
  const rows = await Promise.all(names.map((name) => childOf(client, above, name)));
  const stats = rows.filter((row) => row !== undefined);
  if (options.json) return writeJson(output, stats);
  output.write(stats.map(({ name, stat }) => `${rowOf(name, stat)}\n`).join(''));
}

/** undefined for a child that was deleted since the listing; no Stat for one that is unreadable. */
async function childOf(
  client: Client,
  parent: string,
  name: string,
): Promise<{ readonly name: string; readonly stat: Stat | null } | undefined> {
  try {
    const stat = await client.exists(`${parent}/${name}`);
    return stat === null ? undefined : { name, stat };
  } catch (error) {
    if (isClientError(error, 'noAuth')) return { name, stat: null };
    throw error;
  }
}

function rowOf(name: string, stat: Stat | null): string {
  if (stat === null) {
    return `? ${'?'.padStart(9)} ${'?'.padStart(8)}  ${'?'.padEnd(24)}  ${nameForTerminal(name)}`;
  }
  const { dataLength, numChildren, mtime, ephemeralOwner } = stat;
  const kind = ephemeralOwner === 0 ? ' ' : 'e';
  const sizes = `${String(dataLength).padStart(9)} ${String(numChildren).padStart(8)}`;
  return `${kind} ${sizes}  ${new Date(mtime).toISOString()}  ${nameForTerminal(name)}`;
}

/** Prints each change until the signal aborts or `count` is reached. */
export async function watch(
  client: Client,
  path: string,
  options: WatchOptions,
  output: Output,
  signal: AbortSignal,
): Promise<void> {
  const { recursive, json, count = Infinity } = options;
  const events = client.watch(path, { recursive, signal });
  await events.ready;
  let seen = 0;
  for await (const event of events) {
    if (json) output.write(`${JSON.stringify({ at: new Date().toISOString(), ...event })}\n`);
    else output.write(`${new Date().toISOString()}  ${describe(event)}\n`);
    if (event.type !== 'gap') seen += 1;
    if (seen >= count) return;
  }
}

const WORDS = {
  created: 'created',
  deleted: 'deleted',
  dataChanged: 'changed',
  childrenChanged: 'children of',
} as const;

function describe(event: WatchEvent): string {
  const path = nameForTerminal(event.path);
  if (event.type === 'gap') return `the connection was lost: changes of ${path} may be missing`;
  return `${WORDS[event.type].padEnd(11)}  ${path}`;
}

function writeJson(output: Output, value: unknown): void {
  output.write(`${JSON.stringify(value, undefined, 2)}\n`);
}
