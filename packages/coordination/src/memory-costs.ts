/* Estimates of memory in bytes. They differ between nodes, so no outcome may depend on them. */
import type { Identity } from '@bellwether/protocol';

export const COST = {
  /** A row with a full annex, without its path. */
  row: 104,
  indexCell: 24,
  /** The objects around data that has its own array. */
  array: 256,
  /** The entry of an ephemeral, container or TTL znode in its set. */
  setEntry: 48,
  aclList: 320,
  /** A session with its password, expiry record and set of ephemerals. */
  session: 768,
} as const;

/** A string and its entries in a map or two. */
export const stringCost = (text: string): number => 96 + 2 * text.length;

/** The id is stored twice: in the entry, and in its list's key. */
const aclEntryCost = ({ id }: Identity): number => 128 + 4 * id.length;

export const aclListCost = (acls: readonly Identity[]): number =>
  acls.reduce((bytes: number, acl) => bytes + aclEntryCost(acl), COST.aclList);
