import { JuteWriter, ProtocolError } from '@bellwether/protocol';
import { intAt, type ByteWindow } from '../byte-window.ts';
import { RECORD_BYTES_MAX } from '../limits.ts';
import { SNAPSHOT_MAGIC } from '../snapshot-format.ts';
import { SnapshotReader, type SnapshotSink } from '../snapshot-reader.ts';

const SESSION_BYTES = 12;
/** Size of the ACL id and Stat that follow a znode's data. */
const ZNODE_END_BYTES = 68;
/** The path that ends the znodes, and the signature: two strings. */
const END = '\0\0\0\u0001/\0\0\0\nBenWasHere';

/**
 * The snapshot that a leader sends after SNAP. It has the file format without header, seals or a
 * total length, so this class finds the record boundaries and passes them to the file reader.
 */
export class SentSnapshot {
  readonly #reader: SnapshotReader;
  readonly #window: ByteWindow;
  #hasTables = false;

  constructor(window: ByteWindow, zxid: number, sink: SnapshotSink) {
    this.#window = window;
    this.#reader = new SnapshotReader("the leader's snapshot", zxid, sink);
    const header = new JuteWriter();
    header.writeInt(SNAPSHOT_MAGIC);
    header.writeInt(2);
    header.writeLong(-1);
    this.#reader.feed(header.view());
  }

  /**
   * Consumes all complete records in the window. Returns true at the end of the snapshot.
   *
   * @throws ProtocolError; ZookeeperFileError
   */
  take(): boolean {
    const window = this.#window;
    let at = this.#hasTables ? window.at : this.#skipTables(window.at);
    if (at > window.end) return false;
    this.#hasTables = true;
    // Only the end marker has a one-byte path; the root's is empty.
    while (this.#countAt(at) !== 1) {
      const next = this.#skipBuffer(this.#skipBuffer(at)) + ZNODE_END_BYTES;
      if (next > window.end) break;
      at = next;
    }
    this.#reader.feed(window.bytes.subarray(window.at, at));
    window.at = at;
    if (this.#countAt(at) !== 1 || window.length < END.length) return false;
    window.at += END.length;
    if (String.fromCodePoint(...window.bytes.subarray(at, window.at)) === END) return true;
    throw new ProtocolError('badOperation', 'the snapshot has no signature');
  }

  /** Skips the sessions and the ACL lists. */
  #skipTables(from: number): number {
    const { end } = this.#window;
    let at = from + 4 + this.#countAt(from) * SESSION_BYTES;
    let lists = this.#countAt(at);
    for (at += 4; lists > 0 && at <= end; lists--) {
      let acls = this.#countAt(at + 8);
      for (at += 12; acls > 0 && at <= end; acls--) {
        at = this.#skipBuffer(this.#skipBuffer(at + 4));
      }
    }
    return at;
  }

  #skipBuffer(at: number): number {
    return at + 4 + this.#countAt(at);
  }

  /**
   * Returns 0 for null, and for a count that has not arrived: the result is past the window anyway.
   */
  #countAt(at: number): number {
    const { bytes, end } = this.#window;
    const count = at + 4 > end ? 0 : intAt(bytes, at);
    if (count >= -1 && count <= RECORD_BYTES_MAX) return Math.max(0, count);
    throw new ProtocolError('badOperation', `invalid length ${count} in the snapshot`);
  }
}
