import { JuteWriter } from '@bellwether/protocol';
import { crc32 } from './crc32.ts';
import type { ZnodeRecord } from './znode-record.ts';

/** ZooKeeper's version number for the formula below. */
export const DIGEST_VERSION = 2;

const NOT_COUNTED = '/zookeeper/';
const LENGTH_BYTES = 4;
const TWO_TO_32 = 0x1_0000_0000;

/** 64 bits, in two unsigned words. */
export interface DigestWords {
  readonly high: number;
  readonly low: number;
}

export function isSameDigest(one: DigestWords, other: DigestWords): boolean {
  return one.high === other.high && one.low === other.low;
}

/** Formats a digest as ZooKeeper logs it. */
export function zookeeperDigestText({ high, low }: DigestWords): string {
  return ((BigInt(high) << 32n) | BigInt(low)).toString(16);
}

const scratch = new JuteWriter();

/**
 * Returns a znode's contribution to the tree digest: the CRC-32 of its path, data and stored Stat
 * (DigestCalculator). Znodes below /zookeeper, ACLs and sessions are excluded.
 */
function znodeDigest(znode: ZnodeRecord): number {
  const { path, data } = znode;
  if (path.startsWith(NOT_COUNTED)) return 0;
  scratch.reset();
  scratch.writeString(path === '/' ? '' : path);
  if (data !== null) scratch.writeRaw(data);
  scratch.writeLong(znode.czxid);
  scratch.writeLong(znode.mzxid);
  scratch.writeLong(znode.pzxid);
  scratch.writeLong(znode.ctime);
  scratch.writeLong(znode.mtime);
  scratch.writeInt(znode.version);
  scratch.writeInt(znode.cversion);
  scratch.writeInt(znode.aversion);
  scratch.writeInt(znode.ephemeralOwnerHigh);
  scratch.writeInt(znode.ephemeralOwnerLow);
  return crc32(scratch.view(), LENGTH_BYTES);
}

/** The tree digest that ZooKeeper 3.6 and later write after each transaction. */
export class TreeDigest implements DigestWords {
  high = 0;
  low = 0;

  add(znode: ZnodeRecord): void {
    this.low += znodeDigest(znode);
    if (this.low < TWO_TO_32) return;
    this.low -= TWO_TO_32;
    this.high = (this.high + 1) >>> 0;
  }

  subtract(znode: ZnodeRecord): void {
    this.low -= znodeDigest(znode);
    if (this.low >= 0) return;
    this.low += TWO_TO_32;
    this.high = (this.high - 1) >>> 0;
  }

  copy(): DigestWords {
    return { high: this.high, low: this.low };
  }
}
