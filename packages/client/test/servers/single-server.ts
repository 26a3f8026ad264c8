import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findFreePorts } from '@bellwether/testbed';
import { TestServer } from './ensemble.ts';
import { SYSTEMS } from './systems.ts';

/** The reason why no Bellwether server is available, if any. */
export const { missing: whyNoServer } = SYSTEMS[0]!;

/** A standalone Bellwether server with temporary data. */
export class SingleServer {
  readonly server: TestServer;
  readonly #directory: string;

  private constructor(server: TestServer, directory: string) {
    this.server = server;
    this.#directory = directory;
  }

  /** @param settings lines of YAML */
  static async start(...settings: readonly string[]): Promise<SingleServer> {
    const directory = mkdtempSync(join(tmpdir(), 'bellwether-client-single-'));
    const [port = 0] = await findFreePorts(1);
    const configFile = join(directory, 'node.yaml');
    const lines = [
      'nodeId: 1',
      `dataDir: ${join(directory, 'data')}`,
      `client: { address: 127.0.0.1, port: ${port} }`,
      ...settings,
    ];
    writeFileSync(configFile, `${lines.join('\n')}\n`);
    const single = new SingleServer(
      new TestServer(port, SYSTEMS[0]!.command(configFile)),
      directory,
    );
    single.server.start();
    await single.server.waitUntilServing();
    return single;
  }

  async stop(): Promise<void> {
    await this.server.kill();
    rmSync(this.#directory, { recursive: true, force: true });
  }
}
