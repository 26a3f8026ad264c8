import { JuteWriter, writeAcls, type Acl } from '@bellwether/protocol';
import { Adler32 } from './adler32.ts';
import { SNAPSHOT_MAGIC } from './snapshot-format.ts';
import { DIGEST_VERSION, TreeDigest } from './znode-digest.ts';
import type { ZnodeRecord } from './znode-record.ts';

/** The tables that precede the znodes. */
export interface SnapshotBeginning {
  /** Session timeouts in ms, by id. */
  readonly sessions: ReadonlyMap<bigint, number>;
  /** ACL lists by positive id. UNSAFE_ACL_ID needs no entry. */
  readonly acls: ReadonlyMap<number, readonly Acl[]>;
}

/**
 * Writes a snapshot that ZooKeeper 3.4 to 3.9 can load, including the sections added by 3.9. The
 * output is buffered until `take` is called.
 */
export class SnapshotWriter {
  readonly #writer = new JuteWriter();
  readonly #sum = new Adler32();
  readonly #digest = new TreeDigest();
  /** Output before this offset is already included in the checksum. */
  #summed = 0;

  constructor({ sessions, acls }: SnapshotBeginning) {
    const writer = this.#writer;
    writer.writeInt(SNAPSHOT_MAGIC);
    writer.writeInt(2);
    writer.writeLong(-1);
    writer.writeInt(sessions.size);
    for (const [id, timeoutMs] of sessions) {
      writer.writeInt(Number(id >> 32n));
      writer.writeInt(Number(id & 0xffff_ffffn));
      writer.writeInt(timeoutMs);
    }
    writer.writeInt(acls.size);
    for (const [id, list] of acls) {
      writer.writeLong(id);
      writeAcls(writer, list);
    }
  }

  /** Number of buffered bytes. */
  get length(): number {
    return this.#writer.length;
  }

  /** Writes a znode. Its parent must have been written before. */
  add(znode: ZnodeRecord, aclId: number): void {
    const writer = this.#writer;
    writer.writeString(znode.path === '/' ? '' : znode.path);
    writer.writeBuffer(znode.data);
    writer.writeLong(aclId);
    writer.writeLong(znode.czxid);
    writer.writeLong(znode.mzxid);
    writer.writeLong(znode.ctime);
    writer.writeLong(znode.mtime);
    writer.writeInt(znode.version);
    writer.writeInt(znode.cversion);
    writer.writeInt(znode.aversion);
    writer.writeInt(znode.ephemeralOwnerHigh);
    writer.writeInt(znode.ephemeralOwnerLow);
    writer.writeLong(znode.pzxid);
    this.#digest.add(znode);
  }

  /** Writes the trailer for the state at `zxid`. */
  end(zxid: number): void {
    const writer = this.#writer;
    writer.writeString('/');
    this.#seal();
    writer.writeLong(zxid);
    writer.writeInt(DIGEST_VERSION);
    writer.writeInt(this.#digest.high);
    writer.writeInt(this.#digest.low);
    this.#seal();
    writer.writeLong(zxid);
    this.#seal();
  }

  /** Returns a copy of the output since the last call. */
  take(): Uint8Array {
    this.#addToSum();
    const bytes = this.#writer.copy();
    this.#writer.reset();
    this.#summed = 0;
    return bytes;
  }

  #seal(): void {
    this.#addToSum();
    this.#writer.writeLong(this.#sum.value);
    this.#writer.writeString('/');
  }

  #addToSum(): void {
    const bytes = this.#writer.view();
    this.#sum.add(bytes, this.#summed, bytes.length);
    this.#summed = bytes.length;
  }
}
