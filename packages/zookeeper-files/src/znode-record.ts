import { OPEN_ACL, type Acl, type OwnerWords } from '@bellwether/protocol';

/** Stands in for an ACL list that a snapshot refers to but does not contain. */
export const UNKNOWN_ACL: readonly Acl[] = Object.freeze([]);

/**
 * A znode as ZooKeeper stores it. One object is reused for many znodes, so receivers must not
 * retain it or its `data`.
 */
export class ZnodeRecord implements OwnerWords {
  /** The root is `/`; on disk it is empty. */
  path = '/';
  data: Uint8Array | null = null;
  acls: readonly Acl[] = OPEN_ACL;
  czxid = 0;
  mzxid = 0;
  pzxid = 0;
  /** In ms since the Unix epoch. */
  ctime = 0;
  mtime = 0;
  version = 0;
  /** Children ever created, in 32 bits. This differs from the cversion that clients see. */
  cversion = 0;
  aversion = 0;
  /** The 64 bits that encode the owner or the kind (see `OwnerWords`). */
  ephemeralOwnerHigh = 0;
  ephemeralOwnerLow = 0;
}

/** Combines two words into an unsigned 64-bit id. */
export function wideId(high: number, low: number): bigint {
  return (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0);
}
