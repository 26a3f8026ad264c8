import { kindOf } from '@bellwether/basics';
import type { Acl, Stat } from '@bellwether/protocol';
import { throwBadArguments } from '../arguments.ts';

/** The result of `create`. */
export interface Created {
  /** The actual path, including the sequence number of a sequential znode. */
  readonly path: string;
  /** `stat.czxid` increases with every create in the tree, so it can serve as a fencing token. */
  readonly stat: Stat;
}

/** The data of a znode. */
export interface DataAndStat {
  /** A copy that the caller owns. Empty if the znode's data is null. */
  readonly data: Buffer;
  readonly stat: Stat;
}

/** The children of a znode. */
export interface ChildrenAndStat {
  /** Names, not paths, in no particular order. */
  readonly children: readonly string[];
  readonly stat: Stat;
}

/** A znode's ACL and its stat. */
export interface AclsAndStat {
  readonly acls: readonly Acl[];
  /** Pass `stat.aversion` to `setAcl` to make it conditional. */
  readonly stat: Stat;
}

export const EMPTY = Buffer.alloc(0);

/** Copies bytes out of a reply, whose buffer the connection owns. */
export function copyData(bytes: Uint8Array | null): Buffer {
  return bytes === null || bytes.length === 0 ? EMPTY : Buffer.from(bytes);
}

/** Encodes a string as UTF-8. Throws `badArguments` for anything but a string, bytes or null. */
export function toBytes(data: Uint8Array | string | null): Uint8Array | null {
  if (typeof data === 'string') return Buffer.from(data);
  // Also accepts arrays from another realm, which some test runners create.
  if (data === null || (data as Uint8Array | undefined)?.BYTES_PER_ELEMENT === 1) return data;
  return throwBadArguments(`the data is ${kindOf(data)}: expected a string, a Uint8Array or null`);
}
