import { ownerAsNumber, type OwnerWords, type Stat } from '@bellwether/protocol';
import { NAMES_BYTES_MAX } from './limits.ts';
import { nameStartBelow, type ChildList, type ChildLists } from './store/child-lists.ts';
import type { DataStore } from './store/data-store.ts';
import type { ZnodeId } from './store/layout.ts';
import type { Links } from './store/links.ts';
import { Row, type RowStore } from './store/row.ts';
import { Stamp, stampsOf } from './store/stamps.ts';

const TWO_TO_32 = 0x1_0000_0000;
const NAMES = new Uint8Array(NAMES_BYTES_MAX);
const NAMES_VIEW = new DataView(NAMES.buffer);

/** A znode as readers see it, until the next command is applied: that may overwrite all of it. */
export interface ZnodeView extends Stat {
  readonly path: string;
  readonly data: Uint8Array | null;
  /** Names of the children, in no particular order. */
  childNames(): string[];
  /**
   * The same as a jute vector, without making strings; good until the next call. undefined when that is longer than
   * NAMES_BYTES_MAX, or a path is very long or not ASCII.
   */
  encodedChildNames(): Uint8Array | undefined;
  /** Who the children are now, in that order, for a fraction of the work. Release it. */
  listChildren(): ChildList;
}

/** What a znode needs of its ZnodeStore. */
interface Store extends RowStore {
  readonly data: DataStore;
  readonly links: Links;
  readonly childLists: ChildLists;
  readonly adoptedOwners: ReadonlyMap<ZnodeId, OwnerWords>;
}

/**
 * Changes of the children. ZooKeeper counts creations alone and derives the deletions: all that
 * were created and are not there any more (DataNode.copyStat), in 32 bits.
 */
const cversionOf = (created: number, left: number): number => (created * 2 - left) | 0;

/** One znode. It is its own Stat, with what ZooKeeper derives derived here. */
export class Znode extends Row<Store> implements ZnodeView {
  get cversion(): number {
    return cversionOf(this.childrenCreated, this.numChildren);
  }

  /**
   * As clients see it: only an ephemeral's. What ZooKeeper keeps there for containers and TTL nodes
   * is shown to nobody (DataNode.getClientEphemeralOwner).
   */
  get ephemeralOwner(): number {
    const { adoptedOwner } = this;
    return adoptedOwner === undefined ? Math.max(this.kind, 0) : ownerAsNumber(adoptedOwner);
  }

  get ephemeralOwnerHigh(): number {
    if (this.kind <= 0) return 0;
    return this.adoptedOwner?.ephemeralOwnerHigh ?? Math.floor(this.kind / TWO_TO_32);
  }

  get ephemeralOwnerLow(): number {
    if (this.kind <= 0) return 0;
    return this.adoptedOwner?.ephemeralOwnerLow ?? this.kind >>> 0;
  }

  /** undefined unless it is an ephemeral of an adopted session. */
  get adoptedOwner(): OwnerWords | undefined {
    const { adoptedOwners } = this.store;
    return adoptedOwners.size === 0 ? undefined : adoptedOwners.get(this.id);
  }

  /** A new view each time, good until the next command. */
  get data(): Uint8Array | null {
    return this.store.data.at(this);
  }

  get dataLength(): number {
    return this.store.data.lengthAt(this);
  }

  childNames(): string[] {
    const { links, paths } = this.store;
    const nameStart = nameStartBelow(this);
    return links.childrenOf(this).map((id) => paths.of(id, nameStart));
  }

  encodedChildNames(): Uint8Array | undefined {
    const { links, paths } = this.store;
    const nameStart = nameStartBelow(this);
    NAMES_VIEW.setInt32(0, this.numChildren);
    let end = 4;
    for (let id = this.firstChild; id > 0 && end > 0; id = links.next(id)) {
      end = paths.write(id, nameStart, NAMES_VIEW, end, NAMES_BYTES_MAX);
    }
    return end > 0 ? NAMES.subarray(0, end) : undefined;
  }

  listChildren(): ChildList {
    return this.store.childLists.of(this);
  }

  /** The Stat as it is now, in an object of its own. */
  copyStat(): Stat {
    const stamps = stampsOf(this);
    const isEphemeral = stamps[Stamp.kind]! > 0;
    const numChildren = stamps[Stamp.numChildren]! | 0;
    return {
      czxid: stamps[Stamp.czxid]!,
      mzxid: stamps[Stamp.mzxid]!,
      ctime: stamps[Stamp.ctime]!,
      mtime: stamps[Stamp.mtime]!,
      version: stamps[Stamp.version]! | 0,
      cversion: cversionOf(stamps[Stamp.childrenCreated]!, numChildren),
      aversion: stamps[Stamp.aversion]! | 0,
      ephemeralOwner: isEphemeral ? this.ephemeralOwner : 0,
      ephemeralOwnerHigh: isEphemeral ? this.ephemeralOwnerHigh : 0,
      ephemeralOwnerLow: isEphemeral ? this.ephemeralOwnerLow : 0,
      dataLength: this.dataLength,
      numChildren,
      pzxid: stamps[Stamp.pzxid]!,
    };
  }
}
