/* Three supervisors of programs/file-store.mjs on machines of their own, with names and TLS. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ManagedProcess, Network, poll, ServerProcess } from '@bellwether/testbed';
import { expect, onTestFailed, onTestFinished } from 'vitest';
import { scratchDirectory } from '../support/scratch.ts';
import { BELLWETHER, call, credentialsOf, deploy, type Instance, WAIT } from './supervisors.ts';

const PROGRAM = fileURLToPath(new URL('programs/file-store.mjs', import.meta.url));
const [HTTP, ADMIN] = [8080, 9000];

/** Resolves when all are ready. Each is named after the number of its host. */
export async function startOnHosts() {
  const directory = scratchDirectory();
  const network = Network.create(3);
  onTestFinished(() => network.destroy());
  const deployment = await deploy(directory, { network });
  onTestFinished(() => deployment.destroy());
  const cluster = { BELLWETHER_DISCOVERY: network.hosts.map((it) => deployment.hostOf(it)).join() };
  const supervisors = network.hosts.map((host) => {
    const data = join(directory, 'files', `${host}`, 'data');
    mkdirSync(data, { recursive: true });
    const flags = ['--data', data, '--state-dir', join(directory, `state-${host}`)];
    flags.push(`--replica-name=${host}`, `--port=${HTTP}:3000`, `--admin=0.0.0.0:${ADMIN}`);
    const run = [...BELLWETHER, 'run', ...flags, '--', process.execPath, PROGRAM] as const;
    const own = { ...credentialsOf(deployment, host), JOURNAL: join(directory, 'journal') };
    const environment = { ...cluster, ...own };
    return new ManagedProcess(deployment.commandOn(host, run), { name: `${host}`, environment });
  });
  onTestFailed(() => supervisors.forEach((it) => console.error(it.output)));

  const ask = (host: number, port: number, path: string) =>
    call(port, path, { host: network.addressOf(host) }).catch(() => undefined);
  const isReady = async (host: number) => (await ask(host, ADMIN, '/ready'))?.status === 200;
  const instanceVia = async (host: number): Promise<Instance> =>
    JSON.parse(
      (await poll('the program', WAIT.timeout, () => ask(host, HTTP, '/'))).body,
    ) as Instance;
  const put = (host: number, path: string, bytes: Buffer) =>
    call(HTTP, path, { host: network.addressOf(host), method: 'PUT' }, bytes);

  async function commandOn(host: number, ...args: readonly string[]) {
    const command = deployment.commandOn(host, [...BELLWETHER, ...args]);
    const running = new ServerProcess(command, { ...cluster, ...credentialsOf(deployment, host) });
    await running.waitForEnd();
    return { code: running.exitCode, output: running.output };
  }

  async function start(): Promise<void> {
    for (const it of supervisors) it.start();
    await instanceVia(1);
    for (const it of network.hosts) await expect.poll(() => isReady(it), WAIT).toBe(true);
  }

  await start();
  return { network, supervisors, start, isReady, instanceVia, put, commandOn };
}
