import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Command } from './commands.ts';
import { removeDirectory, wipeData } from './directories.ts';
import { layOutEnsemble, PORTS_PER_SERVER, type ServerPlace } from './ensemble-layout.ts';
import { findFreePorts, findFreePortsFrom } from './ports.ts';
import { ServerSet } from './server-set.ts';
import { TestServer } from './test-server.ts';

export interface EnsembleOptions {
  readonly count: number;
  /** The lowest port to use. Default: any free ports. */
  readonly firstPort?: number;
  /** The lines of one server's zoo.cfg. */
  readonly config: (own: ServerPlace, all: readonly ServerPlace[]) => readonly string[];
  /** Fills the data directory of one server before it starts. */
  readonly prepare?: (dataDirectory: string) => void;
  /** Program and arguments that run one server from this file. */
  readonly command: (configFile: string) => Command;
}

/** Servers on loopback with temporary data directories, which are removed afterwards. */
export class Ensemble extends ServerSet {
  readonly #places: readonly ServerPlace[];

  private constructor({ config, command }: EnsembleOptions, ports: readonly number[]) {
    const directory = mkdtempSync(join(tmpdir(), 'bellwether-ensemble-'));
    const places = layOutEnsemble(() => directory, ports);
    const servers = places.map((place) => {
      writeFileSync(place.configFile, `${config(place, places).join('\n')}\n`);
      return new TestServer(place.clientPort, command(place.configFile));
    });
    super(servers, () => removeDirectory(directory));
    this.#places = places;
  }

  /** Resolves once all servers are serving. */
  static async start(options: EnsembleOptions): Promise<Ensemble> {
    const { count, firstPort } = options;
    const needed = count * PORTS_PER_SERVER;
    const ports = await (firstPort === undefined
      ? findFreePorts(needed)
      : findFreePortsFrom(firstPort, needed));
    const ensemble = new Ensemble(options, ports);
    for (const { dataDirectory } of ensemble.#places) options.prepare?.(dataDirectory);
    return ensemble.bootstrap();
  }

  leader(): Promise<TestServer> {
    return this.waitForLeader();
  }

  /** Kills all servers, and starts them again without their data. */
  async deleteData(): Promise<void> {
    await this.killAll();
    for (const { dataDirectory } of this.#places) wipeData(dataDirectory);
    await this.startAll();
  }

  stop(): Promise<void> {
    return this.destroy();
  }
}
