import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { describe, expect, it, onTestFinished } from 'vitest';
// Use the build, because the module that child processes preload must be JavaScript.
import { NodeFaults, WallClocks, whyNoWallClocks } from '@bellwether/testbed';

/**
 * A program with a node's two threads. It repeatedly prints the time and the results of disk
 * writes.
 */
const PROGRAM = `
  import { isMainThread, parentPort, Worker } from 'node:worker_threads';
  import { openSync, write } from 'node:fs';
  if (isMainThread) {
    const worker = new Worker(new URL(process.argv[1]), { argv: [process.argv[1], process.argv[2]] });
    worker.on('message', (text) => console.log(text));
    setInterval(() => console.log('main ' + Date.now()), 20);
  } else {
    const file = openSync(process.argv[2], 'w');
    const next = () => write(file, Buffer.from('x'), 0, 1, 0, (error) => {
      parentPort.postMessage('disk ' + (error?.code ?? 'ok'));
      parentPort.postMessage('worker ' + Date.now());
      setTimeout(next, 20);
    });
    next();
  }`;

interface Program {
  /** Resolves with the next line that has this prefix and that `is` accepts. */
  next(what: 'main' | 'disk' | 'worker', is?: (text: string) => boolean): Promise<string>;
  /** Counts the lines with this prefix that arrive within `ms`. */
  count(what: 'main' | 'disk' | 'worker', ms: number): Promise<number>;
}

function scratch(): string {
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-faults-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

function start(directory: string, environment: Readonly<Record<string, string>>): Program {
  const url = `data:text/javascript,${encodeURIComponent(PROGRAM)}`;
  const args = ['--input-type=module', '-e', `await import(process.argv[1])`, url];
  const child = spawn(process.execPath, [...args, join(directory, 'file')], {
    env: { ...process.env, ...environment },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  onTestFinished(() => void child.kill('SIGKILL'));
  const lines = createInterface({ input: child.stdout });
  return {
    next: async (what, is = () => true) => {
      for (;;) {
        const [line] = (await once(lines, 'line')) as [string];
        const text = line.slice(what.length + 1);
        if (line.startsWith(`${what} `) && is(text)) return text;
      }
    },
    count: async (what, ms) => {
      let count = 0;
      const onLine = (line: string): void => void (count += line.startsWith(`${what} `) ? 1 : 0);
      lines.on('line', onLine);
      await new Promise((resolve) => setTimeout(resolve, ms));
      lines.off('line', onLine);
      return count;
    },
  };
}

describe('faults inside a node', () => {
  it('are inactive until requested, and can be ended', async () => {
    const directory = scratch();
    const faults = new NodeFaults(directory);
    const program = start(directory, faults.environmentOf(1));
    expect(await program.next('disk')).toBe('ok');
    faults.begin(1, 'diskFails');
    await program.next('disk', (text) => text === 'EIO');
    faults.end(1, 'diskFails');
    await program.next('disk', (text) => text === 'ok');
  });

  it('block disk writes, and nothing else', async () => {
    const directory = scratch();
    const faults = new NodeFaults(directory);
    const program = start(directory, faults.environmentOf(1));
    await program.next('disk');
    faults.begin(1, 'diskStuck');
    await expect.poll(() => program.count('disk', 300)).toBe(0);
    await program.next('main');
    faults.endAll(1);
    await program.next('disk');
  });

  it('make writes slow', async () => {
    const directory = scratch();
    const faults = new NodeFaults(directory);
    const program = start(directory, faults.environmentOf(1));
    await program.next('disk');
    faults.begin(1, 'diskSlow', 200);
    // Use the program's own clock, since its lines may be read late.
    const writeMs = async (): Promise<number> => {
      const beganMs = Number(await program.next('worker'));
      return Number(await program.next('worker')) - beganMs;
    };
    await expect.poll(writeMs).toBeGreaterThan(150);
    expect(await writeMs()).toBeGreaterThan(150);
  });

  it('block the main thread, but not the other one', async () => {
    const directory = scratch();
    const faults = new NodeFaults(directory);
    const program = start(directory, faults.environmentOf(2));
    await program.next('main');
    faults.begin(2, 'serviceBusy');
    await expect.poll(() => program.count('main', 300)).toBe(0);
    faults.end(2, 'serviceBusy');
    await program.next('main');
  });
});

const reason = whyNoWallClocks();
const title = `a wall clock${reason === undefined ? '' : ` (skipped: ${reason})`}`;

describe.skipIf(reason !== undefined)(title, () => {
  it('is shifted for both threads of a process', async () => {
    const directory = scratch();
    const clocks = new WallClocks(directory);
    const program = start(directory, clocks.environmentOf(1));
    const isAhead = (text: string): boolean => Number(text) > Date.now() + 1_000_000;
    expect(isAhead(await program.next('main'))).toBe(false);
    clocks.set(1, 3600);
    await program.next('main', isAhead);
    await program.next('worker', isAhead);
    clocks.set(1, -3600);
    await program.next('worker', (text) => Number(text) < Date.now() - 1_000_000);
  });
});
