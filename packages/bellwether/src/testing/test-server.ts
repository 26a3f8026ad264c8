import { inspect } from 'node:util';
import { type KnownOptions, problemInOptions } from '@bellwether/basics';
import { Client, type ConnectOptions } from '@bellwether/client';
import { ClientPort } from './client-port.ts';
import { Ensemble } from './ensemble.ts';
import { ServerNode } from './server-node.ts';
import {
  BaseTestNodes,
  checkNodeCount,
  type NodeCount,
  type NodeRef,
  type TestNodes,
} from './test-nodes.ts';

export interface TestServerOptions {
  /** Default: 1. */
  readonly nodes?: NodeCount;
  /** Receives each line of the nodes' logs, for example `console.log`. Default: no output. */
  readonly onLog?: (line: string) => void;
}
const OPTIONS: KnownOptions<TestServerOptions> = { nodes: true, onLog: true };

export interface TestServerNode {
  readonly id: number;
  /** `host:port` for clients; the same after a restart. */
  readonly address: string;
}

/** A client, or a session ID as a number, a BigInt, hexadecimal text or eight bytes. */
export type SessionRef = Client | number | bigint | string | Uint8Array;

/**
 * Servers for a test. Operations also wait for the clients that came from `connect` or were passed
 * to an operation: these have noticed the fault, and have reconnected if that is possible.
 */
export interface TestServer extends TestNodes<TestServerNode> {
  /** The addresses of all nodes, for any ZooKeeper client. */
  readonly connectString: string;
  /** Resolves with a connected client, which `stop` closes. */
  connect(options?: ConnectOptions): Promise<Client>;
  /** Ends a session now: its ephemeral znodes are deleted, and its client emits `lost`. */
  expireSession(session: SessionRef): Promise<void>;
  /** Closes the connection of one client, or of all. Sessions stay, and the clients reconnect. */
  dropConnections(session?: SessionRef): Promise<void>;
  /**
   * Cuts off a node, or a group of nodes, from the other nodes; the default is the leader. Given a
   * client, cuts it off from all nodes, so its session expires after its timeout.
   */
  partition(target?: NodeRef | readonly NodeRef[] | Client): Promise<void>;
}

/**
 * Starts servers in this process, on free loopback ports and in a temporary directory. Resolves
 * when every node serves.
 *
 * @throws TypeError for an invalid option
 * @example
 * ```ts
 * import { startTestServer } from 'bellwether/testing';
 *
 * const server = await startTestServer({ nodes: 3 });
 * const client = await server.connect();
 * await client.create('/greeting', 'hello');
 * await server.killLeader();
 * await server.stop();
 * ```
 */
export async function startTestServer(options: TestServerOptions = {}): Promise<TestServer> {
  const problem = problemInOptions(options, OPTIONS);
  if (problem !== undefined) throw new TypeError(`startTestServer(): ${problem}`);
  const { nodes = 1, onLog } = options;
  checkNodeCount('startTestServer', nodes);
  if (onLog !== undefined && typeof onLog !== 'function') {
    throw new TypeError('startTestServer(): onLog must be a function, such as console.log');
  }
  const server = new RunningTestServer(nodes, onLog);
  await server.start();
  return server;
}

class RunningTestServer extends BaseTestNodes<ServerNode, TestServerNode> implements TestServer {
  readonly #ports: readonly ClientPort[];
  readonly #cutOffSessions: Set<number>;
  /** The clients that `connect` made, and all that operations wait for. */
  readonly #ownClients = new Set<Client>();
  readonly #knownClients = new Set<Client>();
  /** The clients that have yet to notice the loss of their connection. */
  readonly #unaware = new Set<Client>();

  constructor(nodeCount: number, onLog: TestServerOptions['onLog']) {
    const cutOff = new Set<number>();
    const ports = Array.from({ length: nodeCount }, () => new ClientPort(cutOff));
    super(new Ensemble(nodeCount, (plan) => ServerNode.start(plan, { ports, onLog })));
    this.#ports = ports;
    this.#cutOffSessions = cutOff;
  }

  get connectString(): string {
    return this.#ports.map(({ address }) => address).join(',');
  }

  async connect(options?: ConnectOptions): Promise<Client> {
    this.ensemble.checkUsable();
    const { signal, ...rest } = options ?? {};
    // Registered before it connects, so that `stop` also ends a pending attempt.
    const client = new Client(this.connectString, rest);
    this.#ownClients.add(client);
    try {
      await client.connected({ signal });
    } catch (error) {
      await client.close();
      throw error;
    }
    this.#knownClients.add(client);
    return client;
  }

  expireSession(session: SessionRef): Promise<void> {
    return this.change(async () => {
      const leader = await this.findLeader();
      const id = await this.#findSession(session);
      this.#expectLoss((client) => sessionIdOf(client) === id);
      const isGone = (): boolean => this.ensemble.majority.every((node) => !node.hasSession(id));
      // A follower can apply a new session before the leader does.
      await this.ensemble.waitFor('the session to open', () => leader.hasSession(id) || isGone());
      leader.closeSession(id);
      await this.ensemble.waitFor('the session to end', isGone);
      // A node without a quorum does not learn of the end.
      for (const node of this.ensemble.running) node.dropConnections(id);
    });
  }

  dropConnections(session?: SessionRef): Promise<void> {
    return this.change(async () => {
      this.#drop(session === undefined ? undefined : await this.#findSession(session));
    });
  }

  override partition(target?: NodeRef | readonly NodeRef[] | Client): Promise<void> {
    if (!isClient(target)) return super.partition(target);
    return this.change(async () => {
      const id = await this.#findSession(target);
      this.#cutOffSessions.add(id);
      this.#drop(id);
    });
  }

  protected override async acquire(): Promise<void> {
    for (const port of this.#ports) await port.open();
    await super.acquire();
  }

  protected viewOf({ id, address }: ServerNode): TestServerNode {
    return { id, address };
  }

  protected override crash(id: number): Promise<void> {
    this.#expectLoss(({ server }) => server?.port === this.#ports[id - 1]?.port);
    return super.crash(id);
  }

  protected override healNetwork(): void {
    super.healNetwork();
    this.#cutOffSessions.clear();
  }

  protected override async settle(): Promise<void> {
    await super.settle();
    await this.ensemble.waitFor('the clients to reconnect', () => {
      const clients = [...this.#knownClients];
      return this.#unaware.size === 0 && !clients.some((client) => this.#isReconnecting(client));
    });
  }

  protected override async release(): Promise<void> {
    this.#cutOffSessions.clear();
    try {
      await this.ensemble.stop(() => Promise.all([...this.#ownClients].map((own) => own.close())));
    } finally {
      await Promise.all(this.#ports.map((port) => port.close()));
    }
  }

  /** Only a client of `connect` is known to have the addresses of all nodes. */
  #isReconnecting(client: Client): boolean {
    if (client.state === 'connected' || client.state === 'closed') return false;
    const nodesNeeded = this.#ownClients.has(client) ? 1 : this.#ports.length;
    if (this.ensemble.majority.length < nodesNeeded) return false;
    return !this.#cutOffSessions.has(sessionIdOf(client));
  }

  #drop(sessionId: number | undefined): void {
    this.#expectLoss((client) => sessionId === undefined || sessionIdOf(client) === sessionId);
    for (const node of this.ensemble.running) node.dropConnections(sessionId);
  }

  #expectLoss(isAffected: (client: Client) => boolean): void {
    for (const client of this.#knownClients) {
      if (client.state !== 'connected' || !isAffected(client)) continue;
      this.#unaware.add(client);
      client.once('state', () => this.#unaware.delete(client));
    }
  }

  /** Resolves with the ID of a session that exists on these servers. */
  async #findSession(session: SessionRef): Promise<number> {
    if (isClient(session)) {
      if (session.state === 'closed') throw new Error('the client is closed, and has no session');
      if (session.state === 'connecting' || session.state === 'lost') await this.#opened(session);
    }
    const id = sessionIdOf(session);
    const port = isClient(session) ? session.server?.port : undefined;
    // Session IDs are small numbers, which other test servers use too.
    if (port !== undefined && !this.#ports.some((own) => own.port === port)) {
      throw new Error(`the client is connected to another server, on port ${port}`);
    }
    if (!this.ensemble.running.some((node) => node.hasSession(id))) {
      throw new Error(`this test server has no session 0x${id.toString(16)}: it may have expired`);
    }
    if (isClient(session)) this.#knownClients.add(session);
    return id;
  }

  #opened(client: Client): Promise<void> {
    return this.ensemble.waitFor(
      'the client to get a session',
      () => client.state !== 'connecting' && client.state !== 'lost',
    );
  }
}

/** Duck-typed, because the ES module and the CommonJS build each have their own `Client` class. */
function isClient(value: unknown): value is Client {
  return typeof value === 'object' && value !== null && 'sessionNumber' in value;
}

function sessionIdOf(session: SessionRef): number {
  if (isClient(session)) return Number(session.sessionId);
  if (typeof session === 'bigint' || Number.isInteger(session)) return Number(session);
  const hex = ArrayBuffer.isView(session) ? Buffer.from(session).toString('hex') : session;
  if (typeof hex === 'string' && /^(?:0x)?[\da-f]+$/i.test(hex)) return Number.parseInt(hex, 16);
  throw new TypeError(`expected a client or a session ID, but got ${inspect(hex, { depth: -1 })}`);
}
