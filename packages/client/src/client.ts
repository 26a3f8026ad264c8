import { NO_OPTIONS, type KnownOptions } from '@bellwether/basics';
import {
  OpCode,
  type Acl,
  type ClientInfo,
  type MultiOperation,
  type MultiReadOperation,
  type Stat,
} from '@bellwether/protocol';
import { WatchingClient, type WatchOptions } from './watching-client.ts';
import type { Servers } from './connect-string.ts';
import { codeOf, ClientError } from './errors.ts';
import { checkOptions } from './arguments.ts';
import * as catalogue from './operations/catalogue.ts';
import {
  checkAcls,
  createQuery,
  ZNODE_OPTIONS,
  type ZnodeOptions,
} from './operations/create-options.ts';
import {
  DELETE_TREE_OPTIONS,
  deleteTree,
  type DeleteTreeOptions,
} from './operations/delete-tree.ts';
import { ensurePath, type WholeTree } from './operations/ensure-path.ts';
import { multiOperation, multiReadOperation } from './operations/multi.ts';
import { RECONFIG_CHANGE, type ReconfigChange, reconfigOperation } from './operations/reconfig.ts';
import {
  toBytes,
  type AclsAndStat,
  type ChildrenAndStat,
  type Created,
  type DataAndStat,
} from './operations/results.ts';
import {
  CONNECT_OPTIONS,
  type ConnectOptions,
  REQUEST_OPTIONS,
  type RequestOptions,
} from './options.ts';
import { Chroot, isWithin } from './paths.ts';
import { Transaction, type VersionOption } from './transaction.ts';
import type { Operation } from './session/request.ts';

const CONFIG_PATH = '/zookeeper/config';
const WHOLE_TREE = new Chroot('/');

/** Options for writes that can be conditional on a version. */
export interface VersionedOptions extends RequestOptions, VersionOption {}
const VERSIONED_OPTIONS: KnownOptions<VersionedOptions> = { ...REQUEST_OPTIONS, version: 'whole' };
const CREATE_OPTIONS: KnownOptions<ZnodeOptions & RequestOptions> = {
  ...ZNODE_OPTIONS,
  ...REQUEST_OPTIONS,
};

/** One read in a `multiRead` request. */
export interface ReadQuery {
  readonly read: 'data' | 'children';
  readonly path: string;
}
const READ_QUERY: KnownOptions<ReadQuery> = { read: ['data', 'children'], path: true };
export type ReadAnswer =
  | ({ readonly read: 'data' } & DataAndStat)
  | { readonly read: 'children'; readonly children: readonly string[] }
  | { readonly read: 'error'; readonly error: ClientError };

/**
 * A client for a ZooKeeper ensemble or a Bellwether cluster.
 *
 * Operations may be called at any time and concurrently. They are pipelined, and complete in call
 * order. While the client is disconnected, they wait for a connection. If the connection breaks,
 * in-flight reads are retried, and in-flight writes reject with `connectionLoss` and
 * `indeterminate` because they may have been applied. If the session is lost, pending operations
 * reject with `sessionExpired` and the client starts a new session.
 *
 * All operations reject with `ClientError`.
 *
 * Most programs set no option, or only `sessionTimeoutMs`, `tls`, and `auth` or `sasl`.
 *
 * @example
 * ```ts
 * import { Client } from 'bellwether/client';
 *
 * const client = await Client.connect('zk1:2181,zk2:2181,zk3:2181');
 * await client.create('/greeting', 'hello');
 * const { data, stat } = await client.getData('/greeting');
 * await client.setData('/greeting', `${data} again`, { version: stat.version });
 * await client.close();
 * ```
 */
export class Client extends WatchingClient {
  /**
   * Creates a client and waits for its session. Rejects with `cannotConnect`, `closed`
   * (authentication failed) or `aborted`, in which case the client is closed.
   *
   * @param servers `host:port,host:port/chroot`, or a list of hosts
   * @param options client options, plus a `signal` that cancels the wait
   */
  static async connect(servers: Servers, options: ConnectOptions = NO_OPTIONS): Promise<Client> {
    checkOptions(options, CONNECT_OPTIONS);
    const { signal, ...rest } = options;
    const client = new Client(servers, rest);
    try {
      await client.connected({ signal });
      return client;
    } catch (error) {
      await client.close();
      throw error;
    }
  }

  /** Creates a znode. Its parent must exist. */
  create(
    path: string,
    data: Uint8Array | string | null = null,
    options: ZnodeOptions & RequestOptions = NO_OPTIONS,
  ): Promise<Created> {
    return this.send(() => {
      return this.#submitCreate(createQuery(this.chroot, path, data, options), path, options);
    });
  }

  /**
   * Creates a znode and any missing ancestors (as persistent znodes), including the client's
   * chroot. Retries after a connection loss.
   */
  ensurePath(path: string, options: ZnodeOptions & RequestOptions = NO_OPTIONS): Promise<void> {
    const inside = (whole: string): string => this.chroot.inside(whole);
    const tree: WholeTree = {
      exists: (whole, request) =>
        this.readOutside(catalogue.existsOperation, 'exists', whole, inside(whole), request),
      // Write empty data, like kazoo and Curator: kazoo's Semaphore fails on null data.
      create: (whole, what) =>
        this.#submitCreate(createQuery(WHOLE_TREE, whole, '', what), inside(whole), what),
    };
    return this.send(() => {
      checkOptions(options, CREATE_OPTIONS);
      return ensurePath(tree, this.chroot.outside(path), options);
    });
  }

  /** Deletes a znode that has no children. */
  delete(path: string, options: VersionedOptions = NO_OPTIONS): Promise<void> {
    return this.#change(catalogue.deleteOperation, path, options, (outside, version) => {
      return { path: outside, version };
    });
  }

  /**
   * Deletes a znode and its descendants, non-atomically. Succeeds if the znode does not exist, and
   * retries after a connection loss. `timeoutMs` applies to each request.
   */
  deleteTree(path: string, options: DeleteTreeOptions = NO_OPTIONS): Promise<void> {
    return this.send(() => {
      checkOptions(options, DELETE_TREE_OPTIONS);
      return deleteTree(this, path, options);
    });
  }

  /** Returns a znode's stat, or null if it does not exist; a watch then fires on its creation. */
  exists(path: string, options: WatchOptions = NO_OPTIONS): Promise<Stat | null> {
    return this.read(catalogue.existsOperation, 'exists', path, options);
  }

  /** Reads a znode's data and stat. */
  getData(path: string, options: WatchOptions = NO_OPTIONS): Promise<DataAndStat> {
    return this.read(catalogue.getDataOperation, 'data', path, options);
  }

  /** Replaces the data of a znode. */
  setData(
    path: string,
    data: Uint8Array | string | null,
    options: VersionedOptions = NO_OPTIONS,
  ): Promise<Stat> {
    return this.#change(catalogue.setDataOperation, path, options, (outside, version) => {
      return { path: outside, data: toBytes(data), version };
    });
  }

  /** Lists the names of a znode's children. */
  getChildren(path: string, options: WatchOptions = NO_OPTIONS): Promise<ChildrenAndStat> {
    return this.read(catalogue.getChildrenOperation, 'children', path, options);
  }

  /** Counts all descendants of a znode. Requires ZooKeeper 3.6 or later. */
  getAllChildrenNumber(path: string, options: RequestOptions = NO_OPTIONS): Promise<number> {
    return this.#askAbout(catalogue.getAllChildrenNumberOperation, path, options);
  }

  /** Lists this session's ephemeral znodes at or below a path. Requires ZooKeeper 3.6 or later. */
  async getEphemerals(
    path = '/',
    options: RequestOptions = NO_OPTIONS,
  ): Promise<readonly string[]> {
    const prefixPath = this.chroot.outside(path);
    const subject = { operation: catalogue.getEphemeralsOperation, query: { prefixPath }, path };
    // The server matches by string prefix, so `/app` also returns `/apple`.
    const found = await this.request(subject, options);
    return found.filter((one) => isWithin(one, prefixPath)).map((one) => this.chroot.inside(one));
  }

  /** Reads a znode's ACL. */
  getAcl(path: string, options: RequestOptions = NO_OPTIONS): Promise<AclsAndStat> {
    return this.#askAbout(catalogue.getAclOperation, path, options);
  }

  /** Replaces a znode's ACL. `version` is the expected `aversion`. */
  setAcl(
    path: string,
    acls: readonly Acl[],
    options: VersionedOptions = NO_OPTIONS,
  ): Promise<Stat> {
    return this.#change(catalogue.setAclOperation, path, options, (outside, version) => {
      checkAcls(acls);
      return { path: outside, acls, version };
    });
  }

  /** Waits for the server to catch up with the leader, so that later reads see earlier writes. */
  sync(path = '/', options: RequestOptions = NO_OPTIONS): Promise<void> {
    return this.#askAbout(catalogue.syncOperation, path, options);
  }

  /** Starts a transaction: several writes that are applied atomically. */
  multi(): Transaction {
    return new Transaction({
      chroot: this.chroot,
      submit: (query, options) =>
        this.request({ operation: multiOperation, query, path: undefined }, options),
    });
  }

  /**
   * Sends several reads in one request; each can fail separately. Requires ZooKeeper 3.6 or later.
   */
  async multiRead(
    reads: readonly ReadQuery[],
    options: RequestOptions = NO_OPTIONS,
  ): Promise<readonly ReadAnswer[]> {
    for (const read of reads) checkOptions(read, READ_QUERY);
    const query = reads.map(({ read, path }): MultiReadOperation => {
      const opCode = read === 'data' ? OpCode.getData : OpCode.getChildren;
      return { opCode, path: this.chroot.outside(path) };
    });
    const subject = { operation: multiReadOperation, query, path: undefined };
    const results = await this.request(subject, options);
    return results.map((result, i): ReadAnswer => {
      if (result.opCode === OpCode.getChildren)
        return { read: 'children', children: result.children };
      if (result.opCode === OpCode.getData) {
        return { read: 'data', data: result.data as Buffer, stat: result.stat };
      }
      const about = { operation: 'multiRead', path: reads[i]?.path ?? '', number: result.error };
      return { read: 'error', error: new ClientError(codeOf(result.error), about) };
    });
  }

  /** Lists the identities that this session has on the server. Requires ZooKeeper 3.7 or later. */
  whoAmI(options: RequestOptions = NO_OPTIONS): Promise<readonly ClientInfo[]> {
    const subject = { operation: catalogue.whoAmIOperation, query: null, path: undefined };
    return this.request(subject, options);
  }

  /** Reads the ensemble's membership as text. Ignores the chroot. */
  getConfig(options: WatchOptions = NO_OPTIONS): Promise<DataAndStat> {
    return this.readOutside(catalogue.getDataOperation, 'data', CONFIG_PATH, CONFIG_PATH, options);
  }

  /** Changes the ensemble's members; resolves with the new configuration. */
  reconfig(change: ReconfigChange, options: RequestOptions = NO_OPTIONS): Promise<DataAndStat> {
    return this.send(() => {
      checkOptions(change, RECONFIG_CHANGE);
      const subject = { operation: reconfigOperation, query: change, path: CONFIG_PATH };
      return this.request(subject, options);
    });
  }

  #submitCreate(query: MultiOperation, path: string, options: RequestOptions): Promise<Created> {
    const operation = catalogue.createOperation(query.opCode);
    return this.request({ operation, query, path }, options, CREATE_OPTIONS);
  }

  /** Sends a write that can be conditional on a version. `queryOf` receives the server path. */
  #change<Query, Result>(
    operation: Operation<Query, Result>,
    path: string,
    options: VersionedOptions,
    queryOf: (outside: string, version: number) => Query,
  ): Promise<Result> {
    return this.send(() => {
      const query = queryOf(this.chroot.outside(path), options.version ?? -1);
      return this.request({ operation, query, path }, options, VERSIONED_OPTIONS);
    });
  }

  /** Sends a request whose only argument is a path. */
  #askAbout<Result>(
    operation: Operation<{ readonly path: string }, Result>,
    path: string,
    options: RequestOptions,
  ): Promise<Result> {
    return this.send(() =>
      this.request({ operation, query: { path: this.chroot.outside(path) }, path }, options),
    );
  }
}
