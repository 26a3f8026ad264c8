import { expect, it } from 'vitest';
import { optionsFromEnvironment } from '../src/service/node-options.ts';

it('reads the variables that are set, and overrides no default with the others', () => {
  const environment = {
    BELLWETHER_DISCOVERY: ' shop\n',
    BELLWETHER_SECRET: 'old, new',
    BELLWETHER_EXPECTED_REPLICAS: '3',
    BELLWETHER_PORT: 'tcp://10.0.0.1:2181',
    BELLWETHER_DATA_DIR: '',
  };
  expect({ dataDir: 'data', port: 7500, ...optionsFromEnvironment(environment) }).toEqual({
    dataDir: 'data',
    port: 7500,
    discovery: 'shop',
    secret: ['old', 'new'],
    expectedReplicas: 3,
  });
});

it('names a malformed variable', () => {
  expect(() => optionsFromEnvironment({ BELLWETHER_MIN_COPIES: 'two' })).toThrow(
    'BELLWETHER_MIN_COPIES: must be a whole number',
  );
});
