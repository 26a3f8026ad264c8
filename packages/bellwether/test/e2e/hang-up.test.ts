import { spawn, spawnSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { BUILT_COMMAND, isAlive } from '@bellwether/testbed';
import { describe, expect, onTestFinished, test } from 'vitest';
import { scratchDirectory } from '../support/scratch.ts';

const LONG = { timeout: 120_000 };
const POLL = { timeout: 50_000, interval: 20 };
const missing = ['bash', 'nohup', 'script'].find(
  (program) => spawnSync(program, ['--version']).status !== 0,
);

/** A standalone server, started from a shell on a terminal. */
class OnTerminal {
  readonly #directory = scratchDirectory();
  readonly #terminal;

  /** @param prefix precedes the command, such as `nohup` */
  constructor(prefix: string) {
    const config = join(this.#directory, 'node.yaml');
    const client = { address: '127.0.0.1', port: 0 };
    const dataDir = join(this.#directory, 'data');
    writeFileSync(config, JSON.stringify({ nodeId: 1, dataDir, client }));
    const serve = `${prefix} '${process.execPath}' '${BUILT_COMMAND}' serve '${config}' 2> '${this.#file('log')}'`;
    const line = `${serve} & echo $! > '${this.#file('pid')}'; wait`;
    const script = this.#file('start.sh');
    writeFileSync(script, line);
    const shell = ['-qec', `bash '${script}'`, '/dev/null'];
    // nohup leaves a file where it runs.
    this.#terminal = spawn('script', shell, { stdio: 'pipe', cwd: this.#directory });
    onTestFinished(() => void (isAlive(this.pid) && process.kill(this.pid, 'SIGKILL')));
  }

  #file(name: string): string {
    return join(this.#directory, name);
  }

  get log(): string {
    return existsSync(this.#file('log')) ? readFileSync(this.#file('log'), 'utf8') : '';
  }

  get pid(): number {
    return Number(readFileSync(this.#file('pid'), 'utf8'));
  }

  async hangUp(): Promise<void> {
    await expect.poll(() => this.log, POLL).toContain('serving=true');
    this.#terminal.kill('SIGKILL');
  }

  async ended(): Promise<void> {
    await expect.poll(() => isAlive(this.pid), POLL).toBe(false);
  }
}

const title = missing === undefined ? '' : ` (skipped: there is no ${missing})`;

describe.skipIf(missing !== undefined)(`a server whose terminal goes${title}`, LONG, () => {
  test('stops as it does on any other signal', async () => {
    const server = new OnTerminal('');
    await server.hangUp();
    await server.ended();
    expect(server.log).toContain('stopping because=SIGHUP');
    // The last line shows that its consensus was not killed, and Node.js did not abort without a
    // terminal.
    expect(server.log).toMatch(/INFO {2}serve: stopped event=stopped\n$/);
  });

  test('keeps running when it was started with nohup', async () => {
    const server = new OnTerminal('nohup');
    await server.hangUp();
    // To the whole group, as a shell sends it.
    process.kill(server.pid, 'SIGHUP');
    process.kill(server.pid, 'SIGTERM');
    await server.ended();
    expect(server.log).toContain('stopping because=SIGTERM');
    expect(server.log).toMatch(/INFO {2}serve: stopped event=stopped\n$/);
  });
});
