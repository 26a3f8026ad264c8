/*
 * Splits an embedded state machine's snapshot into pieces that are small enough to store:
 *
 *     first:  'BWSM' | format u8 = 1
 *             'BWSM' | format u8 = 2 | version u32   after a command that needed version 2 or higher
 *     others: kind u8 | bytes                        kind 1: the chunk continues; 0: it ends
 *
 * The state machine gets its original chunks back, whatever their size.
 */
import { assert } from '../../shared/assert.ts';
import { readUint32, writeUint32 } from '../../shared/command.ts';
import { LIMITS } from '../../shared/limits.ts';
import { FIRST_VERSION } from '../../shared/membership/self-report.ts';
import type { RestoreSink } from '../../shared/state-machine.ts';

const MAGIC = [0x42, 0x57, 0x53, 0x4d];
const END = 0;
const MORE = 1;
const PIECE_BYTES_MAX = LIMITS.snapshotChunkBytesMax - 1;

/**
 * Pulls the first chunk at once, so that a generator copies its state at the moment of the
 * snapshot. Each later chunk is pulled only when all pieces of the previous one are consumed.
 *
 * @param version the lowest version of the state machine that can restore it
 */
export function frameSnapshot(
  chunks: Iterable<Uint8Array>,
  version = FIRST_VERSION,
): Generator<Uint8Array, void> {
  const iterator = chunks[Symbol.iterator]();
  return piecesOf(snapshotHeader(version), iterator, iterator.next());
}

/** The first piece of a snapshot. */
export function snapshotHeader(version: number): Uint8Array {
  if (version === FIRST_VERSION) return Uint8Array.of(...MAGIC, 1);
  const header = Uint8Array.of(...MAGIC, 2, 0, 0, 0, 0);
  writeUint32(header, MAGIC.length + 1, version);
  return header;
}

/** @throws Error for an unknown format */
export function versionOfSnapshot(header: Uint8Array): number {
  const [format, ...rest] = header.subarray(MAGIC.length);
  const isOurs = MAGIC.every((byte, at) => header[at] === byte);
  if (isOurs && format === 1 && rest.length === 0) return FIRST_VERSION;
  if (isOurs && format === 2 && rest.length === 4) return readUint32(header, MAGIC.length + 1);
  throw new Error('the snapshot was written by another version, or not by a state machine');
}

function* piecesOf(
  header: Uint8Array,
  chunks: Iterator<Uint8Array>,
  first: IteratorResult<Uint8Array>,
): Generator<Uint8Array, void> {
  yield header;
  for (let next = first; next.done !== true; next = chunks.next()) yield* piecesOfChunk(next.value);
}

export function* piecesOfChunk(chunk: Uint8Array): Generator<Uint8Array, void> {
  let at = 0;
  do {
    const piece = chunk.subarray(at, at + PIECE_BYTES_MAX);
    at += piece.length;
    const framed = new Uint8Array(piece.length + 1);
    framed[0] = at < chunk.length ? MORE : END;
    framed.set(piece, 1);
    yield framed;
  } while (at < chunk.length);
}

/** Reassembles pieces into chunks for the sink. */
export class SnapshotPieces {
  readonly #sink: RestoreSink;
  readonly #onVersion: (version: number) => void;
  #hasHeader = false;
  #pieces: Uint8Array[] = [];

  /** @param onVersion receives the version that the snapshot needs, before the first chunk */
  constructor(sink: RestoreSink, onVersion: (version: number) => void = () => undefined) {
    this.#onVersion = onVersion;
    this.#sink = sink;
  }

  write(piece: Uint8Array): void {
    if (!this.#hasHeader) return this.#readHeader(piece);
    const isEnd = piece[0] === END;
    this.#pieces.push(piece.subarray(1));
    if (!isEnd) return;
    const [first = new Uint8Array(0), ...rest] = this.#pieces;
    this.#sink.write(rest.length === 0 ? first : Buffer.concat(this.#pieces));
    this.#pieces = [];
  }

  end(): void {
    assert(this.#hasHeader, 'a snapshot has a header');
    assert(this.#pieces.length === 0, 'the last chunk of a snapshot is whole');
    this.#sink.end();
  }

  #readHeader(piece: Uint8Array): void {
    this.#onVersion(versionOfSnapshot(piece));
    this.#hasHeader = true;
  }
}
