import { join } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { loadConfig } from '../../src/config/load-config.ts';
import { scratchDirectory } from '../support/scratch.ts';

afterEach(() => void vi.unstubAllEnvs());

describe.each([
  ['node.yaml', 'nodeId: 1\ndataDir: d\nreplaceDeadAfterMs: 5000\nzone: '],
  ['zoo.cfg', 'clientPort=2181\ndataDir=d\nbellwether.replaceDeadAfterMs=5000\nbellwether.zone='],
])('the zone in %s', (name, head) => {
  function load(zone: string, variable = '') {
    vi.stubEnv('BELLWETHER_ZONE', variable);
    return loadConfig(join(scratchDirectory({ [name]: `${head}${zone}\n` }), name));
  }

  it('is a name, even of digits', () => {
    expect(load('01')).toMatchObject({
      config: { zone: '01', replaceDeadAfterMs: 5_000 },
      warnings: [],
    });
  });

  it('is overridden by the variable', () => {
    expect(load('a', 'eu-west-1b\n').config.zone).toBe('eu-west-1b');
  });

  it('is rejected if it is not a valid name', () => {
    expect(() => load('a,b')).toThrow(/zone is .*1 to 63 letters/);
    expect(() => load('a', '$(ZONE)')).toThrow('the variable BELLWETHER_ZONE is "$(ZONE)"');
  });
});
