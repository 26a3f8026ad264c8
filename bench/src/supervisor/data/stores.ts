// The three ways to run the program: alone, behind plain forwarding, and with `--data`.
import { fileURLToPath } from 'node:url';
import { type Command, findFreePorts, poll, runToEnd, ServerProcess } from '@bellwether/testbed';
import { assert } from '../../assert.ts';
import { ADOPTION_MS_MAX } from '../../limits.ts';
import { say } from '../../program.ts';
import {
  HOST,
  type Member,
  type Place,
  type Trio,
  whenRunning,
  withDirectory,
  withSupervisorsOf,
} from '../trio.ts';
import { type Contents, describe, fill } from './contents.ts';

const POLL_MS = 200;
const PROGRAM = fileURLToPath(new URL('store-process.js', import.meta.url));
const programOn = (folder: string): Command => [process.execPath, PROGRAM, folder];

/** Three supervisors with `--data`. */
export interface Replicated {
  readonly contents: Contents;
  readonly trio: Trio;
  /** From the first start until the program was ready, and until both standbys were too. */
  readonly adoption: { readonly programMs: number; readonly standbysMs: number };
}

/** Runs `body` with the port of the program alone. */
export function withAlone<T>(contents: Contents, body: (port: number) => Promise<T>): Promise<T> {
  return withDirectory(async (folder) => {
    await prepare(folder, contents);
    const port = (await findFreePorts(1))[0]!;
    const program = new ServerProcess(programOn(folder), { PORT: `${port}` });
    try {
      await program.waitForOutput(/listening/);
      return await body(port);
    } finally {
      await program.end('SIGKILL');
    }
  });
}

/** Runs `body` with the active replica's port of a cluster without `--data`. */
export function withForwarding<T>(
  contents: Contents,
  body: (port: number) => Promise<T>,
): Promise<T> {
  return withSupervisorsOf(
    ({ folder }) => ['--', ...programOn(folder)],
    async (trio) => {
      for (const { folder } of trio.members) await prepare(folder, contents);
      return body((await whenRunning(trio)).active.port);
    },
  );
}

/** Runs `body` once a new cluster has adopted the first replica's folder. */
export function withReplicated<T>(
  contents: Contents,
  body: (replicated: Replicated) => Promise<T>,
): Promise<T> {
  const argumentsOf = ({ folder, adminPort }: Place): string[] => {
    return ['--data', folder, '--admin', `${adminPort}`, '--', ...programOn(folder)];
  };
  return withSupervisorsOf(argumentsOf, async (trio) => {
    await prepare(trio.members[0]!.folder, contents);
    say(`adopting: ${describe(contents)}`);
    const startMs = performance.now();
    trio.start();
    await untilGauges(trio, 'the program is ready', (all) => all.some((it) => it.isActive));
    const programMs = performance.now() - startMs;
    await untilCopied(trio);
    const standbysMs = performance.now() - startMs;
    await flush(trio.members[0]!.folder);
    return body({ contents, trio, adoption: { programMs, standbysMs } });
  });
}

/** Runs `body` with the active replica's port, and fails if the program restarts meanwhile. */
export async function onActive<T>(
  { trio }: Replicated,
  body: (port: number) => Promise<T>,
): Promise<T> {
  const { active } = await whenRunning(trio);
  const pid = await programPidOf(active);
  const result = await body(active.port);
  assert((await programPidOf(active)) === pid, 'the program has neither moved nor restarted');
  return result;
}

export async function programPidOf({ port }: Member): Promise<number> {
  const answer = await (await fetch(`http://${HOST}:${port}/`)).text();
  assert(answer.startsWith('pid '), `the program answers, but the answer is "${answer}"`);
  return Number(answer.slice('pid '.length));
}

/** Starts the replicas that are down, and waits until each standby could take over at once. */
export function untilCopied(trio: Trio): Promise<void> {
  trio.start();
  return untilGauges(trio, 'the standbys have the folder', (all) =>
    all.every((it) => it.isActive || it.hasData),
  );
}

interface Gauges {
  readonly isActive: boolean;
  readonly hasData: boolean;
}

async function untilGauges(
  trio: Trio,
  what: string,
  isReached: (all: readonly Gauges[]) => boolean,
): Promise<void> {
  const ask = async () => isReached(await Promise.all(trio.members.map(gaugesOf))) || undefined;
  await poll(what, ADOPTION_MS_MAX, ask, POLL_MS);
}

async function gaugesOf({ process, adminPort }: Member): Promise<Gauges> {
  process.assertRunning();
  const metrics = await fetch(`http://${HOST}:${adminPort}/metrics`)
    .then((response) => response.text())
    .catch(() => '');
  const isSet = (name: string): boolean => new RegExp(`^${name}(\\{.*\\})? 1$`, 'm').test(metrics);
  return { isActive: isSet('bellwether_run_active'), hasData: isSet('bellwether_run_data_ready') };
}

async function prepare(folder: string, contents: Contents): Promise<void> {
  fill(folder, contents);
  await flush(folder);
}

/** Otherwise the kernel would write the new files back during a measurement. */
async function flush(folder: string): Promise<void> {
  const { code, output } = await runToEnd(['sync', '--file-system', folder]);
  assert(code === 0, `sync succeeds, but it printed "${output}"`);
}
