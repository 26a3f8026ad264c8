import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { BUILT_COMMAND, findFreePortBlock } from '@bellwether/testbed';

/** Three ports for each of three nodes, plus room for a fourth node. */
const PORTS_NEEDED = 12;
/** The health ports come before the first client port. */
const PORTS_BELOW = 10;

/** Runs `bellwether dev` as a user would. */
export class DevCluster {
  readonly port: number;
  readonly #directory = mkdtempSync(join(tmpdir(), 'bellwether-dashboard-'));
  readonly #child: ChildProcess;
  #output = '';
  #onOutput: () => void = () => undefined;

  private constructor(port: number, args: readonly string[]) {
    this.port = port;
    const all = [BUILT_COMMAND, 'dev', '--data', this.#directory, '--port', String(port), ...args];
    this.#child = spawn(process.execPath, all, { stdio: ['ignore', 'pipe', 'pipe'] });
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.setEncoding('utf8').on('data', (text: string) => {
        this.#output += text;
        this.#onOutput();
      });
    }
  }

  /** Resolves when the cluster is ready. */
  static async start(...args: readonly string[]): Promise<DevCluster> {
    const port = PORTS_BELOW + (await findFreePortBlock(PORTS_BELOW + PORTS_NEEDED));
    const cluster = new DevCluster(port, args);
    await cluster.until(/^cluster ready: .*$/m);
    return cluster;
  }

  get clients(): string {
    return [0, 1, 2].map((offset) => `127.0.0.1:${this.port + offset}`).join(',');
  }

  /** Runs a command against the cluster, and resolves with its output. */
  async run(...args: readonly string[]): Promise<string> {
    const all = [BUILT_COMMAND, ...args, '--server', this.clients];
    return (await promisify(execFile)(process.execPath, all)).stdout;
  }

  /** Returns a node's dashboard URL. */
  pages(node: number): string {
    return `http://127.0.0.1:${this.port + 5 + node}/`;
  }

  pid(node: number): number {
    const lines = readFileSync(join(this.#directory, 'pids'), 'utf8').trim().split('\n');
    const line = lines.find((one) => one.startsWith(`${node} `));
    if (line === undefined) throw new Error(`node ${node} does not run:\n${this.#output}`);
    return Number(line.split(' ')[1]);
  }

  /** Prevents restarts until `work` has ended, by freezing the supervisor. */
  async withoutRestarts(work: () => Promise<void>): Promise<void> {
    this.#child.kill('SIGSTOP');
    try {
      await work();
    } finally {
      this.#child.kill('SIGCONT');
    }
  }

  until(pattern: RegExp): Promise<RegExpExecArray> {
    return new Promise((resolve, reject) => {
      this.#onOutput = () => {
        const match = pattern.exec(this.#output);
        if (match) resolve(match);
      };
      this.#onOutput();
      this.#child.once('close', () => reject(new Error(`without ${pattern}:\n${this.#output}`)));
    });
  }

  async stop(): Promise<void> {
    if (this.#child.exitCode === null) {
      const closed = once(this.#child, 'close');
      this.#child.kill('SIGTERM');
      await closed;
    }
    rmSync(this.#directory, { recursive: true, force: true });
  }
}
