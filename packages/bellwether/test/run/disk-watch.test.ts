import { SmallDisk, titled, whyNoMounts } from '@bellwether/testbed';
import { expect, it } from 'vitest';
import { faultOfFolders } from '../../src/run/disk-watch.ts';
import { scratchDirectory } from '../support/scratch.ts';

it.skipIf(whyNoMounts())(titled('finds the faults of a data disk', whyNoMounts()), async () => {
  const folder = scratchDirectory();
  const disk = new SmallDisk(folder, 4 * 2 ** 20);
  const disks = { stateDirectory: '', folders: [folder], hasLostVolume: () => false };
  try {
    expect(await faultOfFolders(disks, false)).toBeUndefined();
    disk.fill();
    expect(await faultOfFolders(disks, false)).toBe('full');
    disk.makeReadOnly();
    expect(await faultOfFolders(disks, false)).toBe('read-only');
    const unmounted = { ...disks, hasLostVolume: () => true };
    expect(await faultOfFolders(unmounted, false)).toBe('no longer mounted');
  } finally {
    disk.remove();
  }
});
