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

/** A read-only view of a znode, valid only until the next command is applied. */
export interface ZnodeView extends Stat {
  readonly path: string;
  readonly data: Uint8Array | null;
  /** Names of the children, in no particular order. */
  childNames(): string[];
  /**
   * Encodes the child names as a jute vector without creating strings; valid until the next call.
   * Returns undefined if that exceeds NAMES_BYTES_MAX, or a path is very long or not ASCII.
   */
  encodedChildNames(): Uint8Array | undefined;
  /** Returns a cheap, stable list of the current children. The caller must release it. */
  listChildren(): ChildList;
}

/** The parts of the ZnodeStore that a znode uses. */
interface Store extends RowStore {
  readonly data: DataStore;
  readonly links: Links;
  readonly childLists: ChildLists;
  readonly adoptedOwners: ReadonlyMap<ZnodeId, OwnerWords>;
}

/**
 * The client-visible cversion, in 32 bits. ZooKeeper stores only the number of creations, and
 * derives the deletions from the current number of children (DataNode.copyStat).
 */
const cversionOf = (created: number, left: number): number => (created * 2 - left) | 0;

/** A znode. It implements Stat, deriving the same fields that ZooKeeper derives. */
export class Znode extends Row<Store> implements ZnodeView {
  get cversion(): number {
    return cversionOf(this.childrenCreated, this.numChildren);
  }

  /**
   * The owner as clients see it: 0 unless the znode is ephemeral. The values stored for containers
   * and TTL znodes are hidden (DataNode.getClientEphemeralOwner).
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

  /** Undefined unless the znode is an ephemeral of an imported session. */
  get adoptedOwner(): OwnerWords | undefined {
    const { adoptedOwners } = this.store;
    return adoptedOwners.size === 0 ? undefined : adoptedOwners.get(this.id);
  }

  /** Returns a new view, valid until the next command. */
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
