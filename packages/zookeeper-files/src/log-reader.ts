import { JuteReader, ProtocolError } from '@bellwether/protocol';
import { ByteWindow, intAt } from './byte-window.ts';
import { ZookeeperFileError, type FileDamage } from './file-error.ts';
import { RECORD_BYTES_MAX, ZXID_MAX } from './limits.ts';
import {
  LOG_HEADER_BYTES,
  LOG_MAGIC,
  RECORD_END,
  RECORD_HEADER_BYTES,
  isIntactRecordAt,
  findNextRecord,
} from './log-format.ts';
import type { Transaction } from './transaction.ts';
import { readTransaction } from './transaction-codec.ts';

/** A range of bytes that should hold a transaction but does not. */
export interface DamagedRange {
  readonly offset: number;
  readonly bytes: number;
}

/** The result of reading a log. */
export interface LogEnd {
  /** A partly written last transaction, which was never acknowledged to its client. */
  readonly torn: DamagedRange | undefined;
  /** The ranges that were skipped because `damage` is `skip`. */
  readonly skipped: readonly DamagedRange[];
}

export interface LogOptions {
  /** For error messages. */
  readonly file: string;
  /** `skip` resumes at the next intact transaction. */
  readonly damage: 'refuse' | 'skip';
  /** The transaction's data is valid only during the call. */
  readonly onTransaction: (transaction: Transaction, offset: number) => void;
}

type Stage = 'header' | 'records' | 'padding' | 'broken';

/**
 * A streaming reader for transaction logs of ZooKeeper 3.0 to 3.9. An incomplete last transaction
 * is a normal result of a crash and ends the log; one followed by more data is corruption.
 */
export class LogReader {
  readonly #options: LogOptions;
  readonly #window = new ByteWindow();
  readonly #reader = new JuteReader();
  readonly #skipped: DamagedRange[] = [];
  #stage: Stage = 'header';
  /** The reason why the current record cannot be read. */
  #broken = '';
  #lastZxid: number | undefined;

  constructor(options: LogOptions) {
    this.#options = options;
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
   * @throws ZookeeperFileError; `cutOff` for a log that a crash left without a header
   */
  end(): LogEnd {
    if (this.#stage === 'header') throw this.#error('cutOff', 'the log ends within its header');
    while (!this.#isRead()) {
      const { bytes, at, end, offset } = this.#window;
      const next = findNextRecord(bytes, at, end);
      if (next === undefined) {
        return { torn: { offset, bytes: end - at }, skipped: this.#skipped };
      }
      this.#skipTo(next);
      while (this.#step());
    }
    return { torn: undefined, skipped: this.#skipped };
  }

  /** Returns true if no unread transaction remains. */
  #isRead(): boolean {
    const { bytes, at, end } = this.#window;
    // A few trailing zeros are padding, not a record.
    const hasMore = bytes.subarray(at, end).some((byte) => byte !== 0);
    if (this.#stage === 'records' && hasMore) this.#break('it is truncated');
    return this.#stage !== 'broken';
  }

  #step(): boolean {
    switch (this.#stage) {
      case 'header':
        return this.#readHeader();
      case 'records':
        return this.#readRecord();
      case 'padding':
        return this.#readPadding();
      case 'broken':
        if (this.#window.length <= RECORD_BYTES_MAX) return false;
        throw this.#error('damaged', `${this.#broken}, and more data follows`);
      default:
        return this.#stage satisfies never;
    }
  }

  #readHeader(): boolean {
    const { bytes, at, length } = this.#window;
    if (length < LOG_HEADER_BYTES) return false;
    const magic = intAt(bytes, at);
    // The file was preallocated but never written.
    if (magic === 0) throw this.#error('cutOff', 'the log has no header');
    if (magic !== LOG_MAGIC) {
      const what = 'not a transaction log of ZooKeeper 3.0 or later: it does not begin with "ZKLG"';
      throw this.#error('otherFormat', what);
    }
    const version = intAt(bytes, at + 4);
    if (version !== 2)
      throw this.#error('otherFormat', `unsupported log version ${version}; expected 2`);
    this.#window.at += LOG_HEADER_BYTES;
    this.#stage = 'records';
    return true;
  }

  #readRecord(): boolean {
    const { bytes, at, end, length } = this.#window;
    if (length < RECORD_HEADER_BYTES) return false;
    const size = intAt(bytes, at + 8);
    if (size === 0 && intAt(bytes, at + 4) === 0) {
      this.#stage = 'padding';
      return true;
    }
    if (size <= 0 || size > RECORD_BYTES_MAX) return this.#break(`invalid length ${size}`);
    if (length < RECORD_HEADER_BYTES + size + 1) return false;
    if (!isIntactRecordAt(bytes, at, end)) {
      const isEnded = bytes[at + RECORD_HEADER_BYTES + size] === RECORD_END;
      return this.#break(isEnded ? 'it does not match its checksum' : 'its end marker is missing');
    }
    this.#take(at + RECORD_HEADER_BYTES, size);
    this.#window.at += RECORD_HEADER_BYTES + size + 1;
    return true;
  }

  #take(from: number, size: number): void {
    const reader = this.#reader.reset(this.#window.bytes, from, from + size);
    let transaction: Transaction;
    try {
      transaction = readTransaction(reader);
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      throw this.#error('damaged', `invalid transaction: ${error.message}`);
    }
    const { zxid } = transaction;
    if (zxid > ZXID_MAX) throw this.#error('tooLarge', `epochs of 2^21 or more are not supported`);
    this.#lastZxid = zxid;
    this.#options.onTransaction(transaction, this.#window.offset);
  }

  /** Files are preallocated with zeros. */
  #readPadding(): boolean {
    const { bytes, end } = this.#window;
    let { at } = this.#window;
    while (at < end && bytes[at] === 0) at++;
    // Keep the last zeros: they may be the start of a record.
    this.#window.at = Math.max(this.#window.at, at - PADDING_KEPT);
    return at === end ? false : this.#break('found zeros instead of a transaction');
  }

  #break(why: string): true {
    this.#stage = 'broken';
    this.#broken = `cannot read a transaction: ${why}`;
    return true;
  }

  #skipTo(next: number): void {
    const { at, offset } = this.#window;
    if (this.#options.damage === 'refuse') {
      const where = `an intact one follows at offset ${offset + next - at}`;
      throw this.#error('damaged', `${this.#broken}, and ${where}`);
    }
    this.#skipped.push({ offset, bytes: next - at });
    this.#window.at = next;
    this.#stage = 'records';
  }

  #error(damage: FileDamage, what: string): ZookeeperFileError {
    const { file } = this.#options;
    const place = { file, offset: this.#window.offset, zxid: this.#lastZxid };
    return new ZookeeperFileError(damage, place, what);
  }
}

const PADDING_KEPT = 12;
