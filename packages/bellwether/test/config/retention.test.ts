import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { loadConfig } from '../../src/config/load-config.ts';
import { scratchDirectory } from '../support/scratch.ts';

describe.each([
  ['node.yaml', 'nodeId: 1\ndataDir: d\nretention:\n  snapshotAfterBytes: '],
  ['zoo.cfg', 'clientPort=2181\ndataDir=d\nbellwether.retention.snapshotAfterBytes='],
])('the retention in %s', (name, head) => {
  const load = (bytes: number) =>
    loadConfig(join(scratchDirectory({ [name]: `${head}${bytes}\n` }), name));

  it('is read', () => {
    const config = { retention: { snapshotAfterBytes: 4_096 } };
    expect(load(4_096)).toMatchObject({ config, warnings: [] });
  });

  it('is refused outside its range', () => {
    expect(() => load(0)).toThrow(/snapshotAfterBytes.* 1024 /s);
  });
});
