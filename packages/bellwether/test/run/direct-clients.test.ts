/* A cluster of one on a machine of its own, whose program listens on every address. */
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import {
  BUILT_COMMAND,
  findInstalledPackage,
  Network,
  removeDirectory,
  runToEnd,
  ServerProcess,
  titled,
  whyNoNetworks,
} from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import { call, SECRET, WAIT } from './supervisors.ts';

const PROGRAM = fileURLToPath(new URL('programs/echo-peer.mjs', import.meta.url));
const WHY_NOT = whyNoNetworks();

describe.skipIf(WHY_NOT)(titled('a client that bypasses the gate', WHY_NOT), () => {
  it.each(['0.0.0.0', '::'])('fails health, on %s', { timeout: 120_000 }, async (HOST) => {
    const network = Network.create(1);
    const [host, client] = [network.addressOf(1), network.addressOf('clients')];
    const directory = mkdtempSync(join(tmpdir(), 'bellwether-direct-'));
    onTestFinished(() => (network.destroy(), removeDirectory(directory)));
    const node = (...args: readonly string[]) =>
      network.commandOn(1, [
        'env',
        `--chdir=${directory}`,
        `BELLWETHER_DISCOVERY=${host}`,
        `BELLWETHER_SECRET=${SECRET}`,
        process.execPath,
        ...args,
      ]);
    const start = (...args: readonly string[]): ServerProcess => {
      const running = new ServerProcess(node(...args), { HOST });
      onTestFinished(async () => void (await running.end('SIGTERM')));
      return running;
    };
    const command = findInstalledPackage()?.program ?? BUILT_COMMAND;
    const health = () => runToEnd(node(command, 'health'));
    const flags = ['--port', '8080:3000', '--data', 'data', '--state-dir', 'state'];
    const supervisor = start(command, 'run', ...flags, '--', process.execPath, PROGRAM);
    await supervisor.waitForOutput(/is ready/);

    // Neither a forwarded client counts, nor a process that calls its own machine.
    await call(8080, '/', { host });
    const own = start('-e', `net.connect(3000, '${host}', () => console.log('connected'))`);
    await own.waitForOutput(/connected/);
    const direct = connect(3000, host);
    await once(direct, 'connect');
    const problem = new RegExp(`answers ${client} directly on \\S+:3000`);
    await expect.poll(health, WAIT).toMatchObject({
      code: 1,
      output: expect.stringMatching(problem) as unknown,
    });
    direct.resetAndDestroy();
    await expect.poll(async () => (await health()).output, WAIT).not.toMatch(/directly/);
    expect(own.exitCode).toBeNull();
  });
});
