import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { findFreePortBlock } from '@bellwether/testbed';
import { onTestFinished } from 'vitest';
import type { JoinOptions } from '../../../src/app/options.ts';

const PROGRAM = fileURLToPath(new URL('website.mjs', import.meta.url));

export const SOON = { timeout: 40_000, interval: 100 };

/** Runs website.mjs, and resolves when it listens. */
export async function startWebsite(options: JoinOptions & { readonly migration?: string }) {
  const httpPort = await findFreePortBlock(1);
  const child = spawn(process.execPath, [PROGRAM, JSON.stringify({ ...options, httpPort })]);
  const ended = once(child, 'close').then(() => child.signalCode ?? child.exitCode);
  const kill = (signal: NodeJS.Signals) => (child.kill(signal), ended);
  let log = '';
  child.stderr.on('data', (text: Buffer) => (log += text.toString()));
  onTestFinished(async () => void (await kill('SIGKILL')));
  await Promise.race([once(child.stdout, 'data'), ended.then(() => Promise.reject(Error(log)))]);
  const get = (route: string) => fetch(`http://127.0.0.1:${httpPort}/${route}`);
  const statusOf = async (route: string) => (await get(route)).status;
  return {
    ended,
    kill,
    /** The route's result, or the code of its error. */
    call: async (route: string): Promise<unknown> => (await get(route)).json(),
    /** The names of the probes that pass. */
    async probes(): Promise<string> {
      const names = ['live', 'serving', 'ready'];
      const statuses = await Promise.all(names.map(statusOf));
      return names.filter((_, at) => statuses[at] === 200).join(' ');
    },
  };
}

/** Returns the options of each of `count` replicas, by its index. */
export async function placesFor(count: number, storage: 'memory' | 'disk') {
  const first = await findFreePortBlock(2 * count);
  const directory = mkdtempSync(join(tmpdir(), 'websites-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return (at: number): JoinOptions => ({
    discovery: Array.from({ length: count }, (_, i) => `localhost:${first + 2 * i}`),
    secret: 'a secret of enough characters',
    dataDir: storage === 'disk' ? join(directory, String(at)) : undefined,
  });
}
