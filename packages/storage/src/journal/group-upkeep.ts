import type { LogIndex } from '@bellwether/raft';
import type { StorageError } from '../errors.ts';
import type { SnapshotStore } from '../snapshot-store.ts';
import type { ScrubTarget } from '../upkeep/scrubber.ts';
import type { Damage, LogUpkeep } from '../upkeep/upkeep.ts';
import type { GroupMap } from './group-map.ts';

/** Maintenance of one group: its snapshot, and its entries in damaged records of the journal. */
export class GroupUpkeep implements LogUpkeep {
  onDamage: LogUpkeep['onDamage'] = () => {};
  onSharedDamage: LogUpkeep['onSharedDamage'] = () => {};
  readonly #journal: LogUpkeep;
  readonly #map: GroupMap;
  readonly #snapshots: SnapshotStore;

  constructor(journal: LogUpkeep, map: GroupMap, snapshots: SnapshotStore) {
    this.#journal = journal;
    this.#map = map;
    this.#snapshots = snapshots;
    map.onUnreadable = () => this.onSharedDamage();
  }

  get fullDisk(): Error | undefined {
    return this.#journal.fullDisk;
  }

  get damage(): Damage | undefined {
    return this.#snapshots.damageWith(this.#map.unreadable);
  }

  get isIntact(): boolean {
    return this.damage === undefined;
  }

  report(error: StorageError): void {
    if (this.#snapshots.markDamaged(error)) this.onDamage(error);
    else this.#journal.report(error);
  }

  dropDamaged(unneededIndex: LogIndex): void {
    const { damage } = this;
    if (damage === undefined || damage.isOfSnapshot) return;
    const isUnneeded = damage.index <= Math.min(unneededIndex, this.#snapshots.newest.index);
    if (isUnneeded) this.#map.raiseBase(damage.index);
  }

  /** The owner of the shared log waits for space, once for all groups. */
  retry(): void {}

  stopWaiting(): void {}

  scrubTargets(): readonly ScrubTarget[] {
    return this.#snapshots.scrubTargets((error) => this.report(error));
  }
}
