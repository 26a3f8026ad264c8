import { cpSync, mkdtempSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { findFreePortBlock, findFreePorts, ServerProcess } from '@bellwether/testbed';
import { ROOT } from './manifests.ts';
import { EmptyProject } from './project.ts';
import { freePort } from './servers.ts';

/** The result of testdata/app/scenario.cjs. */
export const SCENARIO_RESULT = {
  cluster: { sum: 42, isRejected: true, startedTwice: 'locked' },
  group: 7,
  client: { isHeld: true, isClientError: true },
  app: { flag: true, hour: 3, isClient: true, hasStore: true, metrics: 200, dashboard: 200 },
} as const;

/** The same where the package is not installed, so that the dashboard has no pages. */
export const BUNDLED_RESULT = {
  ...SCENARIO_RESULT,
  app: { ...SCENARIO_RESULT.app, dashboard: 501 },
};

/** The project testdata/app with its tools and the tarball installed, and a server with TLS. */
export class App extends EmptyProject {
  #server: ServerProcess | undefined;
  #address = '';

  /** Next.js does not follow links out of its project, so the app lives where the tools are. */
  constructor(tools: string) {
    super({}, tools);
  }

  async setUp(): Promise<void> {
    cpSync(join(ROOT, 'scripts/packaging/testdata/app'), this.directory, { recursive: true });
    await this.copyInstalled('bellwether');
    await this.npx('bellwether', 'certificates', '--out=certs', '--node=localhost', '--client=app');
    const port = await freePort();
    const peers = [{ id: 1, host: 'localhost', port: port + 1, clientPort: port }];
    const tls = { key: 'certs/node-localhost.pem', ca: 'certs/ca.pem', clients: { port } };
    this.write('node.yaml', JSON.stringify({ nodeId: 1, dataDir: 'server', peers, tls }));
    this.#server = new ServerProcess([this.command, 'serve', join(this.directory, 'node.yaml')]);
    await this.#server.waitForOutput(/serving=true/);
    this.#address = `localhost:${port}`;
  }

  async tearDown(): Promise<void> {
    await this.#server?.end('SIGTERM');
  }

  /** The environment for one run of the scenario. Its data directory is inside the project. */
  async scenario(): Promise<{ readonly SCENARIO: string; readonly DATA_DIR: string }> {
    const dataDir = mkdtempSync(join(this.directory, 'data-'));
    const first = await findFreePortBlock(4);
    const settings = {
      discovery: [first, first + 2],
      ports: await findFreePorts(4),
      dataDir,
      server: this.#address,
      node: this.#keys('node-localhost.pem'),
      client: this.#keys('client-app.pem'),
    };
    return { SCENARIO: JSON.stringify(settings), DATA_DIR: dataDir };
  }

  #keys(file: string): object {
    const read = (name: string): string =>
      readFileSync(join(this.directory, 'certs', name), 'utf8');
    return { key: read(file), cert: read(file), ca: [read('ca.pem')] };
  }
}
