import { describe, expect, it } from 'vitest';
import { entriesOf, flushed, machine, openOn } from './harness.ts';

describe('a directory for a log', () => {
  it('survives a power cut, along with the parent directories created for it', () => {
    for (const directory of ['data', '/data', '/var/lib/flock/1', 'a/b']) {
      const { disk, queue } = machine();
      const store = openOn(disk, { directory });
      store.append(entriesOf(1, 3, 1));
      flushed(store, queue);
      disk.crash('allLost');
      expect(openOn(disk, { directory }).lastIndex(), directory).toBe(3);
    }
  });
});
