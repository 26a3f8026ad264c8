import { expect, it } from 'vitest';
import { abandonHistory, openLogForRepair, readIdentity, writeIdentity } from '../src/index.ts';
import type { FaultyFileSystem } from '../src/testing/index.ts';
import { isCrash } from './crash-scenario.ts';
import { CLUSTER_ID, DIRECTORY, entriesOf, flushed, machine, openOn, SMALL } from './harness.ts';

const OLD = { id: 'aaaa', origin: 'bootstrap' } as const;
const NEXT = { id: 'bbbb', origin: 'import', base: 'cccc', baseIndex: 7 } as const;
const ENTRIES = 12;

function stoppedNode(logDirectory: string): FaultyFileSystem {
  const { disk, queue } = machine();
  const store = openOn(disk, { logDirectory });
  store.append(entriesOf(1, ENTRIES, 2, 200));
  flushed(store, queue);
  store.close();
  writeIdentity(disk, DIRECTORY, OLD);
  return disk;
}

/** The last index and the identity with which the node starts. */
function foundIn(fileSystem: FaultyFileSystem, logDirectory: string): string {
  const place = { fileSystem, directory: DIRECTORY, logDirectory };
  const options = { ...place, clusterId: CLUSTER_ID, nodeId: 1, limits: SMALL };
  const { log } = openLogForRepair(options, { mayRepair: false });
  return `${log.lastIndex()} ${readIdentity(fileSystem, DIRECTORY)?.id}`;
}

it.each([DIRECTORY, 'disk/log'])('no power cut mixes the histories, with the log in %s', (log) => {
  const abandon = (fileSystem: FaultyFileSystem): string =>
    abandonHistory({ fileSystem, directory: DIRECTORY, logDirectory: log }, NEXT, 0);
  const original = stoppedNode(log);
  const whole = original.copy();
  const before = whole.operations;
  const aside = abandon(whole);
  const steps = whole.operations - before;
  whole.crash('allLost');
  expect(foundIn(whole, log)).toBe('0 bbbb');
  expect([readIdentity(whole, DIRECTORY), readIdentity(whole, aside)]).toEqual([NEXT, OLD]);

  for (let step = 1; step <= steps; step += 1) {
    const disk = original.copy();
    disk.stopAt(disk.operations + step);
    try {
      abandon(disk);
    } catch (error) {
      if (!isCrash(error)) throw error;
    }
    disk.crash();
    expect(foundIn(disk, log), `at ${step}`).toMatch(/^(12 aaaa|0 (aaaa|undefined|bbbb))$/);
  }
});
