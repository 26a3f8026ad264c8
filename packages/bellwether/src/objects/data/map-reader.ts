/* The two ways in which a map reads its znodes: by request, and from an embedded server's tree. */
import { type Client, ClientError, type ReadAnswer } from '@bellwether/client';
import { ErrorCode } from '@bellwether/protocol';
import type { LocalTree } from '../context.ts';
import type { AppContext, LocalTreeOf } from '../context.ts';
import { DATA_LIMITS } from './limits.ts';

/** A znode as a read found it: absent, present, or unreadable. */
export type Stored =
  | undefined
  | { readonly text: string; readonly version: number; readonly error?: undefined }
  | { readonly error: ClientError };

/** `server`: the state of the connected server. `latest`: it includes every acknowledged write. */
export type Freshness = 'server' | 'latest';

/**
 * Each callback sees a state that is no older than the one that the previous callback saw. No zxids
 * are compared, so a reader also follows a cluster that has restarted from an older state.
 */
export interface MapReader {
  /** True if reads can overtake replies, so that a write may be outdated when it is acknowledged. */
  readonly isAheadOfReplies: boolean;
  /** Reads znodes in the order of `paths`. */
  read<Result>(
    paths: readonly string[],
    freshness: Freshness,
    apply: (znodes: readonly Stored[]) => Result,
  ): Promise<Result>;
  /** Applies the reply to a request of this turn, after those to earlier requests. */
  inOrder<Reply, Result>(reply: Promise<Reply>, apply: (reply: Reply) => Result): Promise<Result>;
}

export function readerOf({ client, localTree }: AppContext): MapReader {
  return localTree === undefined ? requestReader(client) : treeReader(client, localTree);
}

/** Applies replies in the order of the requests, in which servers execute them. */
function requestReader(client: Client): MapReader {
  let applied: Promise<unknown> = Promise.resolve();
  const inOrder: MapReader['inOrder'] = (reply, apply) => {
    // It may reject before its turn.
    reply.catch(ignore);
    const result = applied.then(() => reply).then(apply);
    applied = result.then(ignore, ignore);
    return result;
  };
  return {
    isAheadOfReplies: false,
    inOrder,
    read(paths, freshness, apply) {
      const sync = freshness === 'latest' ? client.sync() : undefined;
      const parts: Promise<readonly ReadAnswer[]>[] = [];
      for (let start = 0; start < paths.length; start += DATA_LIMITS.readsAtOnceMax) {
        const part = paths.slice(start, start + DATA_LIMITS.readsAtOnceMax);
        parts.push(client.multiRead(part.map((path) => ({ read: 'data', path }))));
      }
      return inOrder(Promise.all([sync, ...parts]), ([, ...answers]) =>
        apply(answers.flat().map(storedInAnswer)),
      );
    },
  };
}

function storedInAnswer(answer: ReadAnswer): Stored {
  if (answer.read === 'data') return { text: answer.data.toString(), version: answer.stat.version };
  return answer.read === 'error' && answer.error.code !== 'noNode' ? answer : undefined;
}

/** Reads the tree only while the session is connected: a restore, for one, disconnects it. */
function treeReader(client: Client, localTree: LocalTreeOf): MapReader {
  return {
    isAheadOfReplies: true,
    inOrder: (reply, apply) => reply.then(apply),
    async read(paths, freshness, apply) {
      for (let isSynced = freshness === 'latest'; ; isSynced = true) {
        if (isSynced) await client.sync();
        const tree = localTree(client);
        if (tree === undefined) continue;
        const znodes = paths.map((path) => storedInTree(path, tree.getData(path)));
        // A new connection may not have received the client's credentials yet.
        if (isSynced || !znodes.some((znode) => znode?.error)) return apply(znodes);
      }
    },
  };
}

function storedInTree(path: string, znode: ReturnType<LocalTree['getData']>): Stored {
  if (znode === ErrorCode.noNode) return undefined;
  if (typeof znode === 'number') {
    return { error: new ClientError('noAuth', { operation: 'multiRead', path, number: znode }) };
  }
  const { data, version } = znode;
  const text = data && Buffer.from(data.buffer, data.byteOffset, data.length).toString();
  return { text: text ?? '', version };
}

const ignore = (): void => undefined;
