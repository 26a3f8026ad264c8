import { JuteReader, OPEN_ACL, ProtocolError, readAcls, type Acl } from '@bellwether/protocol';
import { Adler32 } from './adler32.ts';
import { ByteWindow, intAt } from './byte-window.ts';
import { ZookeeperFileError, type FileDamage } from './file-error.ts';
import { RECORD_BYTES_MAX, SNAPSHOT_END_BYTES_MAX, ZXID_MAX } from './limits.ts';
import { readSnapshotEnd, type SnapshotEnd } from './snapshot-end.ts';
import { SNAPSHOT_MAGIC, UNSAFE_ACL_ID, ZNODE_BYTES } from './snapshot-format.ts';
import { UNKNOWN_ACL, wideId, ZnodeRecord } from './znode-record.ts';

/** Receives the contents of a snapshot in file order. */
export interface SnapshotSink {
  onSession(id: bigint, timeoutMs: number): void;
  /** `znode` is reused for the next call. Its `acls` may be UNKNOWN_ACL. */
  onZnode(znode: ZnodeRecord): void;
}

const HEADER_BYTES = 16;
const SESSION_BYTES = 12;
const SLASH = 0x2f;

type Stage = 'header' | 'sessions' | 'acls' | 'znodes' | 'end';

/**
 * A streaming reader for decompressed snapshots of ZooKeeper 3.0 to 3.9. It holds at most one
 * record in memory. Its output is unverified until `end` returns, because the checksum comes last.
 */
export class SnapshotReader {
  readonly #file: string;
  /** From the file name, for error messages. */
  readonly #zxid: number | undefined;
  readonly #sink: SnapshotSink;
  readonly #window = new ByteWindow();
  readonly #reader = new JuteReader();
  readonly #sum = new Adler32();
  readonly #acls = new Map<number, readonly Acl[]>([[UNSAFE_ACL_ID, OPEN_ACL]]);
  readonly #znode = new ZnodeRecord();
  #stage: Stage = 'header';
  /** Remaining sessions or ACL lists; undefined if the count comes next. */
  #left: number | undefined;
  /** The highest zxid of any znode, which dates a snapshot that has no other zxid. */
  newestZxid = 0;
  /** An incomplete ACL list is parsed again when this many bytes are available. */
  #wanted = 0;

  constructor(file: string, zxid: number | undefined, sink: SnapshotSink) {
    this.#file = file;
    this.#zxid = zxid;
    this.#sink = sink;
  }

  /**
   * Consumes the next chunk, which the caller may reuse afterwards.
   *
   * @throws ZookeeperFileError
   */
  feed(chunk: Uint8Array): void {
    this.#window.add(chunk);
    while (this.#step());
    this.#window.release();
  }

  /**
   * Call after the last chunk.
   *
   * @throws ZookeeperFileError if the snapshot is incomplete or corrupt
   */
  end(): SnapshotEnd {
    const { bytes, at, end, offset } = this.#window;
    if (this.#stage !== 'end') throw this.#error('cutOff', this.#unfinished());
    const rest = bytes.subarray(at, end);
    return readSnapshotEnd(rest, this.#sum, (what, from) =>
      this.#error('damaged', what, offset + from),
    );
  }

  #unfinished(): string {
    if (this.#stage === 'header') return 'it ends before its first record';
    return `the snapshot ends within its ${this.#stage === 'acls' ? 'ACLs' : this.#stage}`;
  }

  /** Reads one record, or returns false if more bytes are needed. */
  #step(): boolean {
    switch (this.#stage) {
      case 'header':
        return this.#readHeader();
      case 'sessions':
        return this.#readCounted(SESSION_BYTES, 'acls', () => this.#readSession());
      case 'acls':
        return this.#readCounted(SESSION_BYTES, 'znodes', () => this.#readAcl());
      case 'znodes':
        return this.#readZnode();
      case 'end':
        if (this.#window.length <= SNAPSHOT_END_BYTES_MAX) return false;
        throw this.#error('damaged', 'unexpected data after the end of the snapshot');
      default:
        return this.#stage satisfies never;
    }
  }

  #readHeader(): boolean {
    const { bytes, at, length } = this.#window;
    if (length < HEADER_BYTES) return false;
    if (intAt(bytes, at) !== SNAPSHOT_MAGIC) {
      const what = 'not a snapshot of ZooKeeper 3.0 or later: it does not begin with "ZKSN"';
      throw this.#error('otherFormat', what);
    }
    const version = intAt(bytes, at + 4);
    if (version !== 2)
      throw this.#error('otherFormat', `unsupported snapshot version ${version}; expected 2`);
    this.#consume(HEADER_BYTES);
    this.#stage = 'sessions';
    return true;
  }

  #readCounted(bytesMin: number, next: Stage, read: () => boolean): boolean {
    const { bytes, at, length } = this.#window;
    if (this.#left === undefined) {
      if (length < 4) return false;
      const count = intAt(bytes, at);
      if (count < 0) throw this.#error('damaged', `invalid number of ${this.#stage}: ${count}`);
      this.#left = count;
      this.#consume(4);
    } else if (this.#left === 0) {
      this.#left = undefined;
      this.#stage = next;
    } else {
      if (length < bytesMin || !read()) return false;
      this.#left--;
    }
    return true;
  }

  #readSession(): boolean {
    const { bytes, at } = this.#window;
    const id = wideId(intAt(bytes, at), intAt(bytes, at + 4));
    this.#sink.onSession(id, intAt(bytes, at + 8));
    this.#consume(SESSION_BYTES);
    return true;
  }

  #readAcl(): boolean {
    const { bytes, at, end, length } = this.#window;
    if (length < this.#wanted) return false;
    const reader = this.#reader.reset(bytes, at, end);
    try {
      const id = reader.readLong();
      this.#acls.set(id, readAcls(reader));
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      if (length > SNAPSHOT_ACL_BYTES_MAX) throw this.#error('damaged', 'an ACL list is too long');
      this.#wanted = length * 2;
      return false;
    }
    this.#wanted = 0;
    this.#consume(reader.offset - at);
    return true;
  }

  #readZnode(): boolean {
    const { bytes, at, length } = this.#window;
    if (length < 5) return false;
    const pathBytes = this.#lengthAt(0, 0, 'path');
    // The path "/" marks the end of the znodes; the root's path is empty.
    if (pathBytes === 1 && bytes[at + 4] === SLASH) {
      this.#consume(5);
      this.#stage = 'end';
      return true;
    }
    if (length < pathBytes + 8) return false;
    const dataBytes = Math.max(0, this.#lengthAt(4 + pathBytes, -1, 'data'));
    const size = ZNODE_BYTES + pathBytes + dataBytes;
    if (length < size) return false;
    this.#fillZnode(size);
    this.#sink.onZnode(this.#znode);
    this.#consume(size);
    return true;
  }

  #lengthAt(distance: number, min: number, what: string): number {
    const length = intAt(this.#window.bytes, this.#window.at + distance);
    if (length >= min && length <= RECORD_BYTES_MAX) return length;
    const offset = this.#window.offset + distance;
    throw this.#error('damaged', `invalid ${what} length ${length}`, offset);
  }

  #fillZnode(size: number): void {
    const { bytes, at } = this.#window;
    const reader = this.#reader.reset(bytes, at, at + size);
    const znode = this.#znode;
    znode.path = reader.readPresentString() || '/';
    znode.data = reader.readBuffer();
    znode.acls = this.#acls.get(reader.readLong()) ?? UNKNOWN_ACL;
    znode.czxid = reader.readLong();
    znode.mzxid = reader.readLong();
    znode.ctime = reader.readLong();
    znode.mtime = reader.readLong();
    znode.version = reader.readInt();
    znode.cversion = reader.readInt();
    znode.aversion = reader.readInt();
    znode.ephemeralOwnerHigh = reader.readInt();
    znode.ephemeralOwnerLow = reader.readInt() >>> 0;
    znode.pzxid = reader.readLong();
    const zxid = Math.max(znode.mzxid, znode.pzxid);
    if (zxid > this.newestZxid) this.newestZxid = zxid;
    if (zxid > ZXID_MAX) throw this.#error('tooLarge', `the zxid of ${znode.path} is too high`);
  }

  #consume(count: number): void {
    const { bytes, at } = this.#window;
    this.#sum.add(bytes, at, at + count);
    this.#window.at = at + count;
  }

  #error(damage: FileDamage, what: string, offset = this.#window.offset): ZookeeperFileError {
    return new ZookeeperFileError(damage, { file: this.#file, offset, zxid: this.#zxid }, what);
  }
}

/** Maximum size of an ACL list. ZooKeeper's request limit normally keeps it under 1 MiB. */
const SNAPSHOT_ACL_BYTES_MAX = 64 * 1024 * 1024;
