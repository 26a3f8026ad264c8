import { type Mutant, type Patch, patch } from './mutant.ts';

const HISTORY = 'cluster/src/consensus/history';

const onDisks = (name: string, what: string, seedsMax: number, change: Patch): Mutant => ({
  name,
  what,
  patches: [change],
  seedsMax,
  application: 'disks',
  nodes: 3,
});

/** Bugs in the handling of disks that are swapped, rolled back or cloned. */
export const DISK_MUTANTS: readonly Mutant[] = [
  onDisks(
    'trusts-replaced-disk',
    'a disk votes although its node has since run on another',
    300,
    patch(
      'cluster/src/shared/history/disk-marks.ts',
      "> 0) return 'replaced';",
      '> 0) return undefined;',
    ),
  ),
  {
    ...onDisks(
      'groups-trust-outdated-disk',
      'only the default group forgets the votes of an outdated disk',
      600,
      patch(
        'cluster/src/consensus/groups/group-host.ts',
        'group.driver.history.forget(how);',
        'void how;',
      ),
    ),
    faults: ['swappedDisk'],
  },
  onDisks(
    'follows-conflicting-leader',
    'a node gives up committed entries that its leader lacks',
    100,
    patch(`${HISTORY}/peer-logs.ts`, 'this.#conflicts.set(peer, index);', 'void index;'),
  ),
  onDisks(
    'clone-dials-source',
    'a clone that has recorded one of its addresses dials the old ones again',
    50,
    patch(
      'cluster/src/consensus/driver/own-addresses.ts',
      'list.length > 0 ?',
      'list.length < 0 ?',
    ),
  ),
];
