/* Three supervisors on machines of their own, where the active one sends at 5 Mbit/s. */
import { randomBytes } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import {
  BUILT_COMMAND,
  Network,
  poll,
  runToEnd,
  ServerProcess,
  titled,
  whyNoNetworks,
} from '@bellwether/testbed';
import { expect, it, onTestFailed, onTestFinished } from 'vitest';
import { scratchDirectory } from '../support/scratch.ts';
import { call, type Instance, SECRET, WAIT } from './supervisors.ts';

const PROGRAM = fileURLToPath(new URL('programs/file-store.mjs', import.meta.url));
const [HTTP, ADMIN] = [8080, 9000];
const SLOW = ['tbf', 'rate', '5mbit', 'burst', '16kb', 'latency', '400ms'];
const WHY_NOT = whyNoNetworks();

const clusterOf = (network: Network) => ({
  BELLWETHER_DISCOVERY: network.hosts.map((it) => network.addressOf(it)).join(),
  BELLWETHER_SECRET: SECRET,
});

function launch(network: Network, host: number, directory: string): ServerProcess {
  const [data, state] = [
    join(directory, 'files', `${host}`, 'data'),
    join(directory, `state-${host}`),
  ];
  mkdirSync(data, { recursive: true });
  const flags = ['--data', data, '--state-dir', state, '--replica-name', `${host}`];
  flags.push('--port', `${HTTP}:3000`, '--admin', `0.0.0.0:${ADMIN}`);
  const run = [BUILT_COMMAND, 'run', ...flags, '--', process.execPath, PROGRAM];
  return new ServerProcess(network.commandOn(host, [process.execPath, ...run]), {
    ...clusterOf(network),
    JOURNAL: join(directory, 'journal'),
  });
}

it.skipIf(WHY_NOT)(
  titled('a large write over a slow link does not cost the lease', WHY_NOT),
  { timeout: 180_000 },
  async () => {
    const directory = scratchDirectory();
    const network = Network.create(3);
    onTestFinished(() => network.destroy());
    const supervisors = network.hosts.map((it) => launch(network, it, directory));
    onTestFailed(() => console.error(supervisors.map(({ output }) => output).join('\n')));
    const instanceVia = async (it: number): Promise<Instance> => {
      const ask = () => call(HTTP, '/', { host: network.addressOf(it) }).catch(() => undefined);
      return JSON.parse((await poll('the program', WAIT.timeout, ask)).body) as Instance;
    };
    for (const it of network.hosts) {
      const ready = () => call(ADMIN, '/ready', { host: network.addressOf(it) });
      await expect.poll(ready, WAIT).toMatchObject({ status: 200 });
    }
    const onHost = async (host: number, ...command: readonly [string, ...string[]]) => {
      const { code, output } = await runToEnd(network.commandOn(host, command));
      expect(code, output).toBe(0);
    };
    const variables = Object.entries(clusterOf(network)).map((it) => it.join('='));
    // One of them leads the folder's group, and then both of its links are full.
    for (const host of network.hosts) {
      const move = [...variables, process.execPath, BUILT_COMMAND, 'switchover', `${host}`];
      const switchOver = () => runToEnd(network.commandOn(host, ['env', ...move]));
      // It is refused while that replica still receives the previous write.
      if ((await instanceVia(host)).replica !== `${host}`)
        await expect.poll(switchOver, WAIT).toMatchObject({ code: 0 });
      const before = await instanceVia(host);
      await onHost(host, 'tc', 'qdisc', 'add', 'dev', 'eth0', 'root', ...SLOW);
      const logged = supervisors.map(({ output }) => output.length);
      const put = { host: network.addressOf(host), method: 'PUT' };
      const answer = await call(HTTP, `/data/large-${host}`, put, randomBytes(4_000_000));
      const news = supervisors.map(({ output }, at) => output.slice(logged[at])).join('\n');
      expect(answer.status, news).toBe(200);
      expect(await instanceVia(host), news).toEqual(before);
      // A frozen program continues with the same pid.
      expect(news).not.toContain('event=programLostLease');
      expect(news).not.toContain('event=dataStalled');
      await onHost(host, 'tc', 'qdisc', 'del', 'dev', 'eth0', 'root');
    }
  },
);
