import { join } from 'node:path';
import { askFourLetterWord, findFreePorts } from '@bellwether/testbed';
import { expect, it, onTestFinished } from 'vitest';
import { createLogger } from '../../src/common/log/logger.ts';
import { loadConfig } from '../../src/config/load-config.ts';
import { StartupPorts } from '../../src/node/discovery/startup-ports.ts';
import { NodeCondition } from '../../src/node/probes/node-condition.ts';
import { askServer } from '../../src/remote/server-answer.ts';
import { viewExchange } from '../../src/zookeeper/view-exchange.ts';
import { scratchDirectory } from '../support/scratch.ts';

it('a slow start answers on the client port, and does not claim to have no cluster', async () => {
  const [port = 0] = await findFreePorts(1);
  const settings = {
    nodeId: 1,
    dataDir: 'd',
    client: { port },
    fourLetterWords: ['ruok', 'srvr', 'view'],
  };
  const directory = scratchDirectory({ 'node.yaml': JSON.stringify(settings) });
  const { config } = loadConfig(join(directory, 'node.yaml'));
  const ports = new StartupPorts(
    viewExchange(config, createLogger(config.log, 'server')),
    new NodeCondition(),
  );
  onTestFinished(() => ports.close());
  const ask = (word: string) => askFourLetterWord(`127.0.0.1:${port}`, word);

  await expect.poll(() => ask('ruok'), { timeout: 15_000 }).toBe('imok');
  expect(await ask('mntr')).toContain('not in the whitelist');
  const answer = await askServer({ host: '127.0.0.1', port }, performance.now() + 10_000);
  expect(answer).toMatchObject({
    state: 'waiting',
    view: undefined,
    starting: 'the node is starting',
  });
  await ports.close();
  expect(await ask('ruok')).toBeUndefined();
});
