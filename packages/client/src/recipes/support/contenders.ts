import type { Client } from '../../client.ts';
import { ignoreError } from '../../errors.ts';
import type { DataAndStat } from '../../operations/results.ts';
import { joinPath } from '../../paths.ts';
import { formatSessionId } from '../../session/handshake.ts';
import type { WatchOptions } from '../../watching-client.ts';
import { sortAll, sortContenders, type Contender, type Role } from '@bellwether/protocol';
import { waitFor, type Waiting, type WaitOptions } from './wait.ts';
import { retry } from './retry.ts';

const ID_LENGTH_MAX = 100;

/** Reads the ids of all contenders, in arrival order. */
export function readContenderIds(
  client: Client,
  path: string,
  options: WaitOptions,
): Promise<readonly string[]> {
  const read = async (): Promise<readonly string[]> => {
    const contenders = await readContenders(client, path);
    const answers = await Promise.all(
      contenders.map(({ name }) => readIfExists(client, path, name)),
    );
    return answers.flatMap((answer) => (answer === undefined ? [] : [answer.data.toString()]));
  };
  return waitFor(client, options, (signal) => retry(client, read, signal), { path });
}

/** Explains a timeout by naming the current holder. */
export function blockedByHolder(
  client: Client,
  path: string,
): Pick<Waiting<unknown>, 'path' | 'findReason'> {
  return { path, findReason: () => findHolder(client, path) };
}

async function findHolder(client: Client, path: string): Promise<string> {
  const [first] = await readContenders(client, path);
  const holder = first && (await readIfExists(client, path, first.name));
  if (holder === undefined) return 'it has just been released';
  return `held by ${nameOwner(holder)}, requested at ${timeOf(holder)}`;
}

/** Names a znode's owner by its id, or by its session if it has no id. */
export function nameOwner({ data, stat }: DataAndStat): string {
  const { ephemeralOwnerHigh: idHigh, ephemeralOwnerLow: idLow } = stat;
  const id = data.toString().slice(0, ID_LENGTH_MAX);
  return id === '' ? `session ${formatSessionId({ idHigh, idLow })}` : JSON.stringify(id);
}

/** Formats the znode's creation time, which comes from the servers' clocks. */
export function timeOf({ stat }: Pick<DataAndStat, 'stat'>): string {
  return new Date(stat.ctime).toISOString();
}

/** Lists the children of a znode; a missing znode has none. */
export async function childrenOf(
  client: Client,
  path: string,
  options?: WatchOptions,
): Promise<readonly string[]> {
  return (await ignoreError('noNode', client.getChildren(path, options)))?.children ?? [];
}

/** The children of a queue's znode at one moment. */
export class Listing {
  readonly children: readonly string[];
  #contenders: readonly Contender[] | undefined;

  constructor(children: readonly string[]) {
    this.children = children;
  }

  /** In arrival order. */
  contenders(role?: Role): readonly Contender[] {
    if (role === 'lease') return sortAll(this.children);
    return (this.#contenders ??= sortContenders(this.children));
  }
}

/** The listing of a path that has been sent, and the one that follows it. */
interface Request {
  readonly sent: Promise<Listing>;
  next?: Promise<Listing>;
}

const requests = new WeakMap<Client, Map<string, Request>>();

/**
 * Lists the children at some time after the call. Callers that arrive while a request is under way
 * share the next one, or a long queue would take quadratic time.
 */
export function listingOf(client: Client, path: string): Promise<Listing> {
  const byPath = requests.get(client) ?? new Map<string, Request>();
  requests.set(client, byPath);
  const send = (): Promise<Listing> => {
    const current: Request = {
      sent: childrenOf(client, path).then((children) => new Listing(children)),
    };
    const onEnded = (): void => void (current.next ?? byPath.delete(path));
    byPath.set(path, current);
    current.sent.then(onEnded, onEnded);
    return current.sent;
  };
  const current = byPath.get(path);
  return current === undefined ? send() : (current.next ??= current.sent.then(send, send));
}

/** Lists the contenders in arrival order. */
export async function readContenders(
  client: Client,
  path: string,
  role?: 'lease',
): Promise<readonly Contender[]> {
  return (await listingOf(client, path)).contenders(role);
}

export function readIfExists(
  client: Client,
  path: string,
  name: string,
): Promise<DataAndStat | undefined> {
  return ignoreError('noNode', client.getData(joinPath(path, name)));
}
