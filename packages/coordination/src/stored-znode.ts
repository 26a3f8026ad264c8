import type { Acl, OwnerWords } from '@bellwether/protocol';
import { ownerWordsOf } from './znode-kind.ts';
import type { Znode } from './znode.ts';

/** All fields that ZooKeeper stores for a znode. Callers reuse one object for many znodes. */
export interface StoredZnode {
  path: string;
  data: Uint8Array | null;
  acls: readonly Acl[];
  czxid: number;
  mzxid: number;
  pzxid: number;
  ctime: number;
  mtime: number;
  version: number;
  /** Children ever created, in 32 bits. */
  cversion: number;
  aversion: number;
  ephemeralOwnerHigh: number;
  ephemeralOwnerLow: number;
}

/** A child counter below this value has overflowed 32 bits. */
const OVERFLOWED_MAX = -(2 ** 30);

/** Fills `into`. Its data is a view that is valid until the znode changes. */
export function storeZnode(znode: Znode, into: StoredZnode): void {
  const owner = storedOwner(znode);
  into.path = znode.path;
  into.data = znode.data;
  into.acls = znode.acl.acls;
  into.czxid = znode.czxid;
  into.mzxid = znode.mzxid;
  into.pzxid = znode.pzxid;
  into.ctime = znode.ctime;
  into.mtime = znode.mtime;
  into.version = znode.version;
  into.cversion = znode.childrenCreated | 0;
  into.aversion = znode.aversion;
  into.ephemeralOwnerHigh = owner.ephemeralOwnerHigh;
  into.ephemeralOwnerLow = owner.ephemeralOwnerLow;
}

export function storedOwner(znode: Znode): OwnerWords {
  return znode.adoptedOwner ?? ownerWordsOf(znode.kind);
}

/** Converts a stored cversion to the number of children ever created. */
export function childrenCreatedOf(cversion: number): number {
  if (cversion >= 0) return cversion;
  return cversion < OVERFLOWED_MAX ? cversion >>> 0 : 0;
}
