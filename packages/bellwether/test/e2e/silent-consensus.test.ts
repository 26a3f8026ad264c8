import {
  BUILT_COMMAND,
  consensusProcess,
  findFreePorts,
  ServerProcess,
  signalProcess,
  titled,
  whyNoLinux,
} from '@bellwether/testbed';
import { expect, onTestFinished, test } from 'vitest';
import { askWord } from '../../src/remote/ask-word.ts';
import type { NodeView } from '../../src/remote/reports/node-view.ts';
import { outcomeOf } from '../support/outcome.ts';
import { scratchDirectory } from '../support/scratch.ts';

const HOST = '127.0.0.1';
const WAIT = { timeout: 15_000 };
const missing = whyNoLinux('/proc');

test.skipIf(missing)(
  titled('a leader whose consensus is frozen reports no leader until it thaws', missing),
  { timeout: 60_000 },
  async () => {
    const [port = 0, health, metrics, peer, group = 0] = await findFreePorts(5);
    const at = (one: number | undefined) => ({ address: HOST, port: one });
    const peers = [{ id: 1, host: HOST, port: peer }];
    const groups = [{ name: 'g', port: group }];
    const ports = { client: at(port), health: at(health), metrics: at(metrics) };
    const settings = JSON.stringify({ nodeId: 1, dataDir: 'data', peers, groups, ...ports });
    const file = `${scratchDirectory({ 'node.yaml': settings })}/node.yaml`;
    const node = new ServerProcess([process.execPath, BUILT_COMMAND, 'serve', file]);
    onTestFinished(() => node.end('SIGKILL'));
    const get = async (from: number | undefined, path: string): Promise<string> =>
      await (await fetch(`http://${HOST}:${from}${path}`)).text();
    const probes = () =>
      Promise.all(['/ready', '/leader', '/ready?group=g'].map((path) => get(health, path)));
    const ask = (word: string, to = port) => askWord({ host: HOST, port: to }, word, WAIT.timeout);
    const leads = Array.from({ length: 3 }, () => 'yes: the node is the leader\n');
    await expect.poll(probes, WAIT).toEqual(leads);

    const consensus = consensusProcess(node.pid!)!;
    process.kill(consensus, 'SIGSTOP');
    onTestFinished(() => signalProcess(consensus, 'SIGKILL'));
    const silent = leads.map(() => "no: the node's consensus is not responding\n");
    await expect.poll(probes, WAIT).toEqual(silent);
    expect(await get(health, '/live')).toMatch(/^yes/);
    expect(await ask('srvr')).toContain('not currently serving');
    expect(await ask('srvr', group)).toContain('not currently serving');
    const view = JSON.parse(await ask('view')) as NodeView;
    expect(view).toMatchObject({ mode: null, leader: null, isConsensusSilent: true });
    expect(await get(metrics, '/metrics')).toContain('\nbellwether_is_leader 0\n');

    process.kill(consensus, 'SIGCONT');
    await expect.poll(probes, WAIT).toEqual(leads);
    expect(JSON.parse(await ask('view'))).not.toHaveProperty('isConsensusSilent');
    expect(await outcomeOf('create', '/a', '--server', `${HOST}:${port}`)).toMatchObject({
      code: 0,
    });
    await expect
      .poll(() => node.output.match(/event=consensus\w+/g), WAIT)
      .toEqual(['event=consensusSilent', 'event=consensusResumed']);
  },
);
