import { once } from 'node:events';
import { Client, type Transport, type TransportHandlers } from '@bellwether/client';
import { findFreePortBlock } from '@bellwether/testbed';
import type { App } from '../../src/app/app.ts';
import type { LocalTreeOf } from '../../src/objects/context.ts';
import { joinCluster } from '../../src/app/join-cluster.ts';
import { innerRuntime } from '../../src/zookeeper/dashboard/inner-client.ts';

/** The part of `TestServer` that the tests of the objects use. */
export interface Servers {
  /** Embedded replicas have none. */
  readonly connectString?: string;
  readonly localTree?: LocalTreeOf;
  connect(options: { readonly sessionTimeoutMs: number }): Promise<Client>;
  dropConnections(client: Client): Promise<unknown>;
  partition(client: Client): Promise<unknown>;
  heal(): Promise<unknown>;
  expireSession(client: Client | string): Promise<unknown>;
  stop(): Promise<void>;
}

/** A client's way to the server inside one replica. */
interface Link {
  readonly host: App;
  isCut: boolean;
  transport?: Transport;
  /** The timeout, session id and password of the latest ConnectResponse, as on the wire. */
  session?: Buffer;
}

/** A ConnectRequest up to its timeout: the length, the protocol version and the last zxid. */
const CONNECT_HEAD = Buffer.from('0000002c'.padEnd(32, '0'), 'hex');
/** A closeSession request: the length, the xid and the op code. */
const CLOSE_SESSION = Buffer.from('0000000800000001fffffff5', 'hex');

/**
 * Three replicas of `joinCluster`. Forming a cluster takes seconds, so a file's tests share them:
 * each client is a further in-process session of the next replica.
 */
export class EmbeddedCluster implements Servers {
  readonly #hosts: readonly App[];
  readonly #links = new Map<Client, Link>();

  private constructor(hosts: readonly App[]) {
    this.#hosts = hosts;
  }

  static async start(): Promise<EmbeddedCluster> {
    const port = await findFreePortBlock(6);
    const discovery = [0, 2, 4].map((offset) => `127.0.0.1:${port + offset}`);
    const join = (replicaName: string): Promise<App> =>
      joinCluster({
        dataDir: ':memory:',
        discovery,
        replicaName,
        closeOnSignals: false,
        log: false,
      });
    return new EmbeddedCluster(await Promise.all(discovery.map(join)));
  }

  async connect(options: { readonly sessionTimeoutMs: number }): Promise<Client> {
    const link = { host: this.#hosts[this.#links.size % this.#hosts.length]!, isCut: false };
    const runtime = innerRuntime((handlers) => dialOver(link, handlers));
    const client = new Client('localhost', { ...options, runtime });
    this.#links.set(client, link);
    await client.connected();
    return client;
  }

  readonly localTree: LocalTreeOf = (client) =>
    this.#links.get(client)!.host.context.localTree!(client);

  async dropConnections(client: Client): Promise<void> {
    await this.partition(client);
    await this.heal();
  }

  async partition(client: Client): Promise<void> {
    const link = this.#links.get(client)!;
    const suspended = once(client, 'suspended');
    link.isCut = true;
    link.transport?.destroy();
    await suspended;
  }

  async heal(): Promise<void> {
    const cut = [...this.#links].filter(([, link]) => link.isCut);
    for (const [, link] of cut) link.isCut = false;
    await Promise.all(cut.map(([client]) => client.connected()));
  }

  /** Resumes the session on another connection, and closes it there. */
  async expireSession(which: Client | string): Promise<void> {
    const [client, link] = [...this.#links].find(([it]) => it === which || it.sessionId === which)!;
    const wasCut = link.isCut;
    if (!wasCut) await this.partition(client);
    await new Promise((onClosed) => {
      const requests = [Buffer.concat([CONNECT_HEAD, link.session!]), CLOSE_SESSION];
      const sendNext = (): void => {
        const request = requests.shift();
        if (request !== undefined) transport.write(request, () => undefined);
      };
      const transport = dial(link.host, { onConnected: sendNext, onData: sendNext, onClosed });
    });
    if (!wasCut) await this.heal();
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#links.keys()].map((client) => client.close()));
    for (const host of this.#hosts) await host.close();
  }
}

function dial({ client }: App, handlers: TransportHandlers): Transport {
  // An embedded runtime ignores the address.
  return client.runtime.dial(undefined as never, handlers);
}

function dialOver(link: Link, handlers: TransportHandlers): Transport {
  let session: Buffer | undefined;
  const transport = dial(link.host, {
    onConnected: () => (link.isCut ? transport.destroy() : handlers.onConnected()),
    onData(bytes) {
      link.session = session ??= Buffer.from(bytes.subarray(8, 40));
      handlers.onData(bytes);
    },
    onClosed: (error) => handlers.onClosed(error),
  });
  return (link.transport = transport);
}
