import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';

/** A cluster of Bellwether servers, for clients of ZooKeeper's protocol. */
export interface Servers {
  readonly connectString: string;
  /** Kills a node's process, as `kill -9` does. */
  kill(nodeId: number): void;
  stop(): Promise<void>;
}

const NODES = 3;
/** Below the ephemeral ports, and below those that `packages/testbed` assigns. */
const PORT_MIN = 10_100;
const PORT_MAX = 11_900;

/** Starts three servers as `bellwether dev` does; resolves when they serve. */
export async function startServers(): Promise<Servers> {
  const cli = fileURLToPath(new URL('cli.js', import.meta.resolve('bellwether')));
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-servers-'));
  // Each node listens for clients, for peers and for operators.
  const port = await freeRange(3 * NODES);
  const args = [cli, 'dev', '--data', directory, '--port', String(port), '--nodes', String(NODES)];
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  const ended = once(child, 'exit').then(([code]) => {
    throw new Error(`bellwether dev exited with code ${code} before the cluster was ready`);
  });
  await Promise.race([waitForOutput(child.stdout, 'cluster ready'), ended]);
  ended.catch(() => undefined);
  const ports = Array.from({ length: NODES }, (_, i) => port + i);
  return {
    connectString: ports.map((each) => `127.0.0.1:${each}`).join(','),
    kill: (nodeId) => process.kill(pidOf(directory, nodeId), 'SIGKILL'),
    stop: async () => {
      child.kill('SIGINT');
      await once(child, 'exit');
      rmSync(directory, { recursive: true, force: true });
    },
  };
}

function waitForOutput(stream: Readable, words: string): Promise<void> {
  let output = '';
  return new Promise((resolve) => {
    stream.setEncoding('utf8').on('data', (text: string) => {
      output += text;
      if (output.includes(words)) resolve();
    });
  });
}

function pidOf(directory: string, nodeId: number): number {
  const lines = readFileSync(join(directory, 'pids'), 'utf8').trim().split('\n');
  const line = lines.findLast((each) => each.startsWith(`${nodeId} `));
  return Number(line?.split(' ')[1]);
}

/** The first of `count` consecutive ports that were free a moment ago. */
export async function freeRange(count: number): Promise<number> {
  for (;;) {
    const first = PORT_MIN + Math.floor(Math.random() * (PORT_MAX - PORT_MIN));
    const range = Array.from({ length: count }, (_, i) => first + i);
    const free = await Promise.all(range.map(isFree));
    if (free.every(Boolean)) return first;
  }
}

async function isFree(port: number): Promise<boolean> {
  const server = createServer().listen(port, '127.0.0.1');
  const isListening = await Promise.race([
    once(server, 'listening').then(() => true),
    once(server, 'error').then(() => false),
  ]).catch(() => false);
  server.close();
  return isListening;
}
