import { askFourLetterWord, findFreePorts } from '@bellwether/testbed';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Condition } from '../../src/node/probes/condition.ts';
import { loadConfig } from '../../src/config/load-config.ts';
import { askServer } from '../../src/remote/server-answer.ts';
import { createLogger } from '../../src/common/log/logger.ts';
import { StartingPorts } from '../../src/zookeeper/starting-ports.ts';
import { scratchDirectory } from '../support/scratch.ts';

it('a slow start answers at the client port, and does not claim to have no cluster', async () => {
  const [port = 0] = await findFreePorts(1);
  const settings = {
    nodeId: 1,
    dataDir: 'd',
    client: { port },
    fourLetterWords: ['ruok', 'srvr', 'view'],
  };
  const directory = scratchDirectory({ 'node.yaml': JSON.stringify(settings) });
  const { config } = loadConfig(join(directory, 'node.yaml'));
  const ports = new StartingPorts(config, new Condition(), createLogger(config.log, 'server'));
  onTestFinished(() => ports.close());
  const ask = (word: string) => askFourLetterWord(`127.0.0.1:${port}`, word);

  await expect.poll(() => ask('ruok'), { timeout: 15_000 }).toBe('imok');
  expect(await ask('mntr')).toContain('not in the whitelist');
  const answer = await askServer({ host: '127.0.0.1', port }, performance.now() + 10_000);
  expect(answer).toMatchObject({ state: 'waiting', view: undefined, starting: 'it is starting' });
  await ports.close();
  expect(await ask('ruok')).toBeUndefined();
});
