import { dirname, join } from 'node:path';
import { TestServer, type Command } from '@bellwether/testbed';
import type { NodeView } from '../../src/remote/reports/node-view.ts';
import { serverCommand } from './server-command.ts';

const SERVING_DEADLINE_MS = 30_000;
/** For the tests that have host names or a network of their own, but no certificates. */
const ALLOW_PLAINTEXT = { BELLWETHER_ALLOW_PLAINTEXT: 'true' };

/** Where a node runs, when that is not simply this machine. */
export interface TestHost {
  readonly address: string;
  /** Node.js and the program of this checkout there; the built one when absent. */
  readonly bellwether?: Command;
  /** Called before each start. */
  prepare?(): void;
  /** What to run so that `command` runs there. */
  commandOn(command: Command): Command;
}

export const THIS_MACHINE: TestHost = { address: '127.0.0.1', commandOn: (command) => command };

/** The server under test, started from a configuration file. */
export class TestNode extends TestServer {
  readonly id: number;
  readonly clientPort: number;
  readonly configFile: string;
  /** Those of its next start, besides the variables of this process. */
  readonly variables: NodeJS.ProcessEnv;
  /** The build of Bellwether that its next start runs; that of this checkout when undefined. */
  program: string | undefined;

  /** `environment`: variables that its process has besides this one's. */
  constructor(
    id: number,
    clientPort: number,
    configFile: string,
    environment: NodeJS.ProcessEnv = {},
    host: TestHost = THIS_MACHINE,
  ) {
    // With extra certificates, Node.js parses all of its built-in ones at every start.
    const variables = { NODE_EXTRA_CA_CERTS: undefined, ...ALLOW_PLAINTEXT, ...environment };
    super(clientPort, () => this.#commandOn(host), {
      name: `node ${id}`,
      host: host.address,
      environment: variables,
      servingMsMax: SERVING_DEADLINE_MS,
    });
    this.id = id;
    this.variables = variables;
    this.clientPort = clientPort;
    this.configFile = configFile;
  }

  /** The data of a node of a `TestCluster`. */
  get dataDirectory(): string {
    return join(dirname(this.configFile), String(this.id), 'bellwether');
  }

  /** The last zxid that it has applied; undefined while the node does not serve. */
  async zxid(): Promise<bigint | undefined> {
    const [, hex] = /^Zxid: (0x[\da-f]+)/m.exec((await this.fourLetterWord('srvr')) ?? '') ?? [];
    return hex === undefined ? undefined : BigInt(hex);
  }

  /** Its view of the cluster; undefined if it does not answer. */
  async view(): Promise<NodeView | undefined> {
    const answer = await this.fourLetterWord('view');
    return answer === undefined ? undefined : (JSON.parse(answer) as NodeView);
  }

  /** Its current term; 0 if it does not answer. */
  async term(): Promise<number> {
    return (await this.view())?.term ?? 0;
  }

  #commandOn(host: TestHost): Command {
    const { program, configFile } = this;
    const bellwether =
      program === undefined ? host.bellwether : ([process.execPath, program] as const);
    host.prepare?.();
    return host.commandOn(serverCommand(configFile, bellwether));
  }
}
