import { isUtf8 } from 'node:buffer';
import { type Coordinator, ownerOf } from '@bellwether/coordination';
import { type Contender, toContender } from '@bellwether/protocol';
import { decodeRecord } from '../../objects/app-znodes.ts';
import { FirstItems } from '../../common/first-items.ts';
import { serverIdOf } from '../../common/server-id.ts';
import type { Steps } from '../reports/pacing.ts';
import type { SessionClients } from '../reports/session-clients.ts';
import { clientSessionId } from '../sessions/client-session-id.ts';
import { RECIPE_LIMITS } from './limits.ts';
import { childPath, shortText, type TreeReader } from './tree-reader.ts';

/** The session that owns an ephemeral znode. */
export interface OwnerSession {
  /** The id that the dashboard's API takes. */
  readonly id: number;
  /** The id that its client knows, in hexadecimal. It differs from `id` after an import. */
  readonly name: string;
  /** The node to which its client is, or was, connected. */
  readonly node: number;
  /** Null while the client is disconnected, or if its node does not answer. */
  address: string | null;
}

/** A holder or a waiter. Only `znode` and `mode` are set for a caller that may not read it. */
export interface ContenderRow {
  readonly znode: string;
  readonly mode: 'exclusive' | 'read' | 'write' | 'lease';
  /** The identifier that its client has stored, often a host name. */
  readonly owner: string | null;
  readonly session: OwnerSession | null;
  /** In ms since 1970. */
  readonly requestedMs: number | null;
  /** Null for a waiter, for a lease, and if this node has not seen the lock change hands. */
  readonly heldSinceMs: number | null;
}

/** The first contenders of a lock, in the order in which they acquire it. */
export function* readQueue(reader: TreeReader, path: string): Steps<FirstItems<Contender>> {
  const queue = new FirstItems(RECIPE_LIMITS.contendersMax, byArrival);
  for (const name of reader.children(path)) {
    const contender = toContender(name);
    if (contender !== undefined) queue.add(contender);
    yield;
  }
  return queue;
}

/** Curator gives a writer's own read lock the writer's number. */
const byArrival = (a: Contender, b: Contender): number =>
  a.sequence - b.sequence || Number(a.isReader) - Number(b.isReader);

export function rowOf(
  reader: TreeReader,
  parent: string,
  name: string,
  mode: ContenderRow['mode'],
): ContenderRow {
  const path = childPath(parent, name);
  const znode = reader.znode(path);
  return {
    znode: name,
    mode,
    owner: identifierIn(reader.data(path)),
    session: znode === undefined ? null : sessionOf(reader.tree, path),
    requestedMs: znode?.ctime ?? null,
    heldSinceMs: null,
  };
}

/** Null unless the znode at `path` is ephemeral. */
export function sessionOf(tree: Coordinator, path: string): OwnerSession | null {
  const session = tree.sessions.get(ownerOf(tree, path) ?? 0);
  if (session === undefined) return null;
  const { id, owner } = session;
  const name = `0x${clientSessionId(tree, id).toString(16)}`;
  return { id, name, node: serverIdOf(owner), address: null };
}

/** Asks the sessions' nodes for the addresses of their clients. */
export async function addAddresses(
  rows: readonly { readonly session: OwnerSession | null }[],
  clients: SessionClients,
): Promise<void> {
  const sessions = rows.flatMap(({ session }) => session ?? []);
  const found = await clients.find(sessions.map(({ id }) => id));
  for (const session of sessions) session.address = found.get(session.id)?.address ?? null;
}

/** A replica of `joinCluster()` stores JSON with its name; other clients store plain text. */
function identifierIn(data: Buffer | undefined): string | null {
  if (data === undefined || data.length === 0 || !isUtf8(data)) return null;
  const text = data.toString();
  const record = text.startsWith('{') ? decodeRecord<{ name: unknown }>(data) : undefined;
  return shortText(record?.name) ?? shortText(text);
}
