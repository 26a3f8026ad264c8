/*
 * A snapshot of ZooKeeper, in jute throughout, without compression:
 *
 *   "ZKSN", int 2, long -1
 *   int count, then for each session: long id, int timeoutMs
 *   int count, then for each list of ACLs: long id, vector<ACL>
 *   for each znode, parents before their children: ustring path (that of the root is empty), buffer data,
 *     long aclId, long czxid, mzxid, ctime, mtime, int version, cversion, aversion, long ephemeralOwner, pzxid
 *   ustring "/"
 *   a seal
 *   from 3.6 on:  long zxid, int version of the digest, long digest, a seal
 *   from 3.9 on:  long zxid of the last transaction, a seal
 *
 * A seal is long Adler-32 of everything before it, ustring "/". The last two sections are optional.
 */

/** "ZKSN". */
export const SNAPSHOT_MAGIC = 0x5a4b534e;
/** The id of the open ACL, which is not stored in the table. */
export const UNSAFE_ACL_ID = -1;

export const SEAL_BYTES = 13;
/** A znode without its path and data: two lengths, the id of its ACL, its Stat. */
export const ZNODE_BYTES = 4 + 4 + 8 + 60;
