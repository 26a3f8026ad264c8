import { mkdtempSync, rmdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FailingDisk, whyNoFailingDisks, titled } from '@bellwether/testbed';
import { describe, expect, it } from 'vitest';
import { LogStore, RealFileSystem } from '../src/index.ts';
import { entriesOf, hard, readAll } from './harness.ts';

const why = whyNoFailingDisks();
const title = titled('a disk of the kernel’s that fails to write the end of a log', why);

const openIn = (directory: string): LogStore =>
  LogStore.open({ fileSystem: new RealFileSystem(), directory, clusterId: 'flock', nodeId: 1 });

const flushed = (store: LogStore): Promise<Error | undefined> =>
  new Promise((resolve) => store.flush(resolve));

const closed = (store: LogStore): Promise<void> => new Promise((resolve) => store.close(resolve));

describe.skipIf(why !== undefined)(title, () => {
  it('loses nothing that the next start reports, even after a power cut', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'bellwether-disk-'));
    const disk = new FailingDisk(directory);
    try {
      const store = openIn(directory);
      store.append(entriesOf(1, 3, 1, 2000));
      expect(await flushed(store)).toBeUndefined();
      disk.fail();
      store.append(entriesOf(4, 9, 2, 5000));
      store.setHardState(hard(2, 3, 3));
      expect(await flushed(store)).toMatchObject({ code: 'ioFailed' });
      await closed(store);
      disk.mend();
      const next = openIn(directory);
      expect(next.lastIndex()).toBe(9);
      await closed(next);
      disk.losePower();
      const last = openIn(directory);
      expect(readAll(last)).toEqual([...entriesOf(1, 3, 1, 2000), ...entriesOf(4, 9, 2, 5000)]);
      expect(last.hardState()).toEqual(hard(2, 3, 3));
      await closed(last);
    } finally {
      disk.remove();
      rmdirSync(directory);
    }
  });
});
