import { onExit } from './leftovers.ts';
import { poll } from './poll.ts';
import type { TestServer } from './test-server.ts';

type Mode = string | undefined;

const leads = (mode: Mode): boolean => mode === 'leader' || mode === 'standalone';

/** The servers of one cluster. A subclass adds their settings and the place where they run. */
export class ServerSet<Server extends TestServer = TestServer> {
  readonly servers: readonly Server[];
  readonly #cleanUp: () => void;

  /** @param cleanUp removes their files and networks, in `destroy` or when this process exits */
  constructor(servers: readonly Server[], cleanUp = (): void => undefined) {
    this.servers = servers;
    this.#cleanUp = onExit(cleanUp);
  }

  /** host:port of each server. */
  get hosts(): readonly string[] {
    return this.servers.map(({ address }) => address);
  }

  get connectString(): string {
    return this.hosts.join(',');
  }

  /** Starts every server that is down, and resolves once all serve. */
  async startAll(): Promise<void> {
    for (const server of this.servers) if (!server.isRunning) server.start();
    await this.waitUntilServing();
  }

  /** Asks once, and returns a server that reports itself as the leader, if any. */
  async findLeader(port?: number): Promise<Server | undefined> {
    const { running } = this;
    const modes = await Promise.all(running.map((server) => server.mode(port)));
    return running[modes.findIndex(leads)];
  }

  /** Resolves with the leader once there is exactly one, and the others' modes are as wanted. */
  waitForLeader(isWanted = (_mode: Mode): boolean => true): Promise<Server> {
    return poll('the servers agree on a leader', this.servers[0]!.servingMsMax, async () => {
      const { running } = this;
      const modes = await Promise.all(running.map((server) => server.mode()));
      const others = modes.filter((mode) => !leads(mode));
      const isSettled = others.length === modes.length - 1 && others.every(isWanted);
      return isSettled ? running[modes.findIndex(leads)] : undefined;
    });
  }

  /**
   * Resolves with the leader once it and all other running servers serve at the same time. A
   * deposed leader reports its old role first, then none, and only then follows.
   */
  async waitUntilServing(): Promise<Server> {
    await Promise.all(this.running.map((server) => server.waitUntilServing()));
    return this.waitForLeader((mode) => mode !== undefined);
  }

  /** The running servers other than the leader. */
  async followers(): Promise<readonly Server[]> {
    const leader = await this.waitForLeader();
    return this.running.filter((server) => server !== leader);
  }

  /** Throws, with the end of its log, if a server has exited without a request. */
  assertRunning(): void {
    for (const server of this.servers) server.assertRunning();
  }

  /** The end of each server's output, for the report of a failure. */
  logs(): string {
    return this.servers.map((it) => `--- ${it.name} (${it.address})\n${it.logTail}`).join('\n');
  }

  async killAll(): Promise<void> {
    await Promise.all(this.servers.map((server) => server.kill()));
  }

  /** Kills the servers and cleans up. */
  async destroy(): Promise<void> {
    await this.killAll();
    this.#cleanUp();
  }

  /** The servers that are asked for their modes. */
  protected get running(): readonly Server[] {
    return this.servers.filter(({ isRunning }) => isRunning);
  }

  /** The first start, followed by `setUp`. A failure prints the logs and destroys the cluster. */
  protected async bootstrap(setUp?: () => Promise<unknown>): Promise<this> {
    try {
      await this.startAll();
      await setUp?.();
      return this;
    } catch (error) {
      process.stderr.write(`${this.logs()}\n`);
      await this.destroy();
      throw error;
    }
  }
}
