import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { layOutEnsemble, PORTS_PER_SERVER, type ServerPlace } from './ensemble-layout.ts';
import { findFreePorts, findFreePortsFrom } from './ports.ts';
import { POLL_MS, TestServer } from './test-server.ts';

export interface EnsembleOptions {
  readonly count: number;
  /** The lowest port to use. Default: any free ports. */
  readonly firstPort?: number;
  /** The lines of one server's zoo.cfg. */
  readonly config: (own: ServerPlace, all: readonly ServerPlace[]) => readonly string[];
  /** Fills the data directory of one server before it starts. */
  readonly prepare?: (dataDirectory: string) => void;
  /** Program and arguments that run one server from this file. */
  readonly command: (configFile: string) => readonly [string, ...string[]];
}

/** Servers on loopback with temporary data directories, which are removed afterwards. */
export class Ensemble {
  readonly servers: readonly TestServer[];
  readonly #directory = mkdtempSync(join(tmpdir(), 'bellwether-ensemble-'));
  readonly #places: readonly ServerPlace[];

  private constructor({ config, command }: EnsembleOptions, ports: readonly number[]) {
    this.#places = layOutEnsemble(this.#directory, ports);
    this.servers = this.#places.map((place) => {
      writeFileSync(place.configFile, `${config(place, this.#places).join('\n')}\n`);
      return new TestServer(place.clientPort, command(place.configFile));
    });
    process.on('exit', this.#remove);
  }

  /** Resolves once all servers are serving. */
  static async start(options: EnsembleOptions): Promise<Ensemble> {
    const { count, firstPort } = options;
    const needed = count * PORTS_PER_SERVER;
    const ports = await (firstPort === undefined
      ? findFreePorts(needed)
      : findFreePortsFrom(firstPort, needed));
    const ensemble = new Ensemble(options, ports);
    try {
      for (const { dataDirectory } of ensemble.#places) options.prepare?.(dataDirectory);
      await ensemble.#startAll();
      return ensemble;
    } catch (error) {
      await ensemble.stop();
      throw error;
    }
  }

  get hosts(): readonly string[] {
    return this.servers.map(({ address }) => address);
  }

  get connectString(): string {
    return this.hosts.join(',');
  }

  async leader(): Promise<TestServer> {
    for (;;) {
      for (const server of this.servers) {
        if ((await server.mode()) === 'leader') return server;
      }
      await sleep(POLL_MS);
    }
  }

  /** Throws, with the end of its log, if a server has exited. */
  assertRunning(): void {
    for (const server of this.servers) server.assertRunning();
  }

  /** Kills all servers, and starts them again without their data. */
  async deleteData(): Promise<void> {
    await Promise.all(this.servers.map((server) => server.kill()));
    for (const { dataDirectory } of this.#places) {
      for (const name of readdirSync(dataDirectory)) {
        if (name !== 'myid') rmSync(join(dataDirectory, name), { recursive: true });
      }
    }
    await this.#startAll();
  }

  async stop(): Promise<void> {
    await Promise.all(this.servers.map((server) => server.kill()));
    this.#remove();
  }

  async #startAll(): Promise<void> {
    for (const server of this.servers) server.start();
    await Promise.all(this.servers.map((server) => server.waitUntilServing()));
  }

  readonly #remove = (): void => {
    rmSync(this.#directory, { recursive: true, force: true, maxRetries: 5 });
    process.off('exit', this.#remove);
  };
}
