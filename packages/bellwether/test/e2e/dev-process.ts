import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { BUILT_COMMAND, findFreePortBlock } from '@bellwether/testbed';
import { onTestFinished } from 'vitest';

/**
 * Three nodes have one for clients, one for peers and one for the admin server each; the spare node
 * has them too.
 */
const PORTS_NEEDED = 12;
/** The health ports come before the first client port. */
const PORTS_BELOW = 10;

/** A `bellwether dev` whose output can be waited for. */
export class DevProcess {
  readonly child: ChildProcess;
  readonly directory: string;
  readonly port: number;
  output = '';
  #onOutput: () => void = () => undefined;

  constructor(directory: string, port: number, args: readonly string[]) {
    this.directory = directory;
    this.port = port;
    const all = [BUILT_COMMAND, 'dev', '--data', directory, '--port', String(port), ...args];
    this.child = spawn(process.execPath, all, { stdio: ['ignore', 'pipe', 'pipe'] });
    for (const stream of [this.child.stdout, this.child.stderr]) {
      stream?.setEncoding('utf8').on('data', (text: string) => {
        this.output += text;
        this.#onOutput();
      });
    }
  }

  /** Resolves with the match; rejects when the program ends before. */
  until(pattern: RegExp): Promise<RegExpExecArray> {
    return new Promise((resolve, reject) => {
      this.#onOutput = () => {
        const match = pattern.exec(this.output);
        if (match) resolve(match);
      };
      this.#onOutput();
      this.child.once('close', () =>
        reject(new Error(`ended without ${pattern}:\n${this.output}`)),
      );
    });
  }

  async end(signal: NodeJS.Signals): Promise<number | null> {
    if (this.child.exitCode !== null || this.child.signalCode !== null) return this.child.exitCode;
    const closed = once(this.child, 'close');
    this.child.kill(signal);
    await closed;
    return this.child.exitCode;
  }

  pids(): ReadonlyMap<number, number> {
    const lines = readFileSync(join(this.directory, 'pids'), 'utf8').trim().split('\n');
    return new Map(lines.map((line) => line.split(' ').map(Number) as [number, number]));
  }

  clients(): string {
    return [0, 1, 2].map((offset) => `127.0.0.1:${this.port + offset}`).join(',');
  }
}

export function startDev(directory: string, port: number, ...args: string[]): DevProcess {
  const dev = new DevProcess(directory, port, args);
  onTestFinished(async () => {
    await dev.end('SIGTERM');
  });
  return dev;
}

/** Finds a first port with enough free ports after it. */
export async function freePort(): Promise<number> {
  return PORTS_BELOW + (await findFreePortBlock(PORTS_BELOW + PORTS_NEEDED));
}

export const READY = /^cluster ready: leader (\d+), clients (\S+)$/m;
