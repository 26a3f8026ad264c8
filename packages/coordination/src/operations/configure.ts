import { WatchEventType } from '@bellwether/protocol';
import { assert } from '../assert.ts';
import type { EventQueue } from '../event-queue.ts';
import { CONFIG_PATH } from '../path.ts';
import type { Tree } from '../tree.ts';
import type { Znode } from '../znode.ts';

/** The membership, as shown in /zookeeper/config. */
export interface Configuration {
  /** Index of the first entry with this membership. */
  readonly version: number;
  readonly timeMs: number;
  readonly data: Uint8Array;
}

/** ZooKeeper keeps this version regardless of reconfigurations. */
const ZNODE_VERSION = -1;

export function configZnode(tree: Tree): Znode {
  const znode = tree.get(CONFIG_PATH);
  assert(znode !== undefined, 'the configuration is always there');
  return znode;
}

/** The steps of one change may carry the same configuration; only the first updates the znode. */
export function applyConfiguration(tree: Tree, events: EventQueue, next: Configuration): void {
  const znode = configZnode(tree);
  if (sameBytes(znode.data, next.data)) return;
  tree.setData(znode, next.data, ZNODE_VERSION, next.version + tree.zxidLead, next.timeMs);
  events.push(WatchEventType.nodeDataChanged, znode.path, znode.acl);
}

/** Copies /zookeeper/config and its ACL into a replacement tree. */
export function keepConfiguration(from: Tree, to: Tree): void {
  const { data, version, mzxid, mtime, acl, aversion } = configZnode(from);
  const znode = configZnode(to);
  to.setData(znode, data, version, mzxid, mtime);
  to.setAcl(znode, to.acls.acquire(acl.acls), aversion);
}

function sameBytes(a: Uint8Array | null, b: Uint8Array): boolean {
  return a !== null && a.length === b.length && a.every((byte, at) => byte === b[at]);
}
