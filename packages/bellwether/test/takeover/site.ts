import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { BUILT_COMMAND, findFreePortBlock } from '@bellwether/testbed';
import { onTestFinished } from 'vitest';
import type { Survey } from '../../src/tools/takeover/survey.ts';
import { poll } from '../interop/poll.ts';
import { ServerProcess } from '../interop/server-process.ts';
import { outcomeOf, type Outcome } from '../support/outcome.ts';
import { scratchDirectory } from '../support/scratch.ts';

export const IDS = [1, 2, 3] as const;
export const DEADLINE_MS = 90_000;
/** The ports of one machine, in a row. */
const PORTS = ['client', 'quorum', 'commands', 'election'] as const;

/** A process that ends with the test. */
export function started(...command: readonly [string, ...string[]]): ServerProcess {
  const process = new ServerProcess(command);
  onTestFinished(async ({ task }) => {
    await process.end('SIGKILL');
    if (task.result?.state === 'fail')
      console.log(command.slice(-6).join(' '), process.output.slice(-3_000));
  });
  return process;
}

/** Three machines on loopback, each with a zoo.cfg for an old server and for the node that takes its place. */
export class Site {
  readonly directory = scratchDirectory({ 'takeover.key': 'a secret that is long enough\n' });
  readonly #firstPort: number;

  private constructor(firstPort: number) {
    this.#firstPort = firstPort;
  }

  static async make(lines: readonly string[] = []): Promise<Site> {
    const site = new Site(await findFreePortBlock(IDS.length * PORTS.length));
    for (const id of IDS) site.configure(id, lines);
    return site;
  }

  get hosts(): string {
    return IDS.map((id) => this.#server(id)).join(',');
  }

  get clients(): string {
    return IDS.map((id) => `127.0.0.1:${this.port(id, 'client')}`).join(',');
  }

  port(id: number, kind: (typeof PORTS)[number]): number {
    return this.#firstPort + (id - 1) * PORTS.length + PORTS.indexOf(kind);
  }

  path(id: number, ...names: readonly string[]): string {
    return join(this.directory, `zk${id}`, ...names);
  }

  configure(id: number, lines: readonly string[]): void {
    mkdirSync(this.path(id, 'data'), { recursive: true });
    writeFileSync(this.path(id, 'data', 'myid'), `${id}\n`);
    const all = [
      'tickTime=2000\ninitLimit=10\nsyncLimit=5\nadmin.enableServer=false\nmaxClientCnxns=0',
      `dataDir=${this.path(id, 'data')}\ndataLogDir=${this.path(id, 'log')}`,
      `clientPort=${this.port(id, 'client')}\nclientPortAddress=127.0.0.1`,
      ...IDS.map((each) => `server.${each}=${this.#server(each)}`),
      ...lines,
    ];
    writeFileSync(this.path(id, 'zoo.cfg'), `${all.join('\n')}\n`);
  }

  /** The flags of both commands on one machine. */
  flags(id: number): readonly string[] {
    const secret = join(this.directory, 'takeover.key');
    return ['--config', this.path(id, 'zoo.cfg'), '--secret-file', secret, '--port-offset', '1'];
  }

  follow(id: number, ...more: readonly string[]): ServerProcess {
    return started(
      process.execPath,
      BUILT_COMMAND,
      'follow',
      this.hosts,
      ...this.flags(id),
      ...more,
    );
  }

  async followAll(...more: readonly string[]): Promise<readonly ServerProcess[]> {
    const nodes = IDS.map((id) => this.follow(id, ...more));
    await Promise.all(nodes.map((node) => node.waitForOutput(/up to date with ZooKeeper/)));
    return nodes;
  }

  /** In this process. */
  takeover(...more: readonly string[]): Promise<Outcome> {
    return outcomeOf('takeover', ...this.flags(1), ...more);
  }

  /** Checks until all three nodes are as wanted. */
  async until(isWanted: (node: Survey['nodes'][number]) => boolean): Promise<Survey> {
    return await poll('the nodes are as wanted', DEADLINE_MS, async () => {
      const found = JSON.parse((await this.takeover('--check', '--json')).out) as Survey;
      return found.nodes.filter(isWanted).length === IDS.length ? found : undefined;
    });
  }

  #server(id: number): string {
    return `127.0.0.1:${this.port(id, 'quorum')}:${this.port(id, 'election')}`;
  }
}
