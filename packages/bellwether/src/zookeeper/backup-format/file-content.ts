import { closeSync, createReadStream, openSync, readSync } from 'node:fs';
import { Readable } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { createGunzip } from 'node:zlib';
import { SnappyReader, ZookeeperFileError } from '@bellwether/zookeeper-files';

const CHUNK_BYTES = 1024 * 1024;
/** This many bytes decide the kind of a file. */
export const SAMPLE_BYTES = 16;

/** A file to read, or the buffered content of a pipe. */
export interface InputFile {
  /** With `content` it is only a name for messages. */
  readonly path: string;
  readonly bytes: number;
  readonly content?: Buffer;
}

/** The kind of a file, by its first bytes and regardless of its name. */
export type FileKind =
  'snapshot' | 'log' | 'gzip' | 'snappy' | 'bellwether' | 'cluster' | 'sqlite' | 'empty' | 'other';

const BEGINNINGS: readonly (readonly [FileKind, string])[] = [
  ['snapshot', 'ZKSN'],
  ['log', 'ZKLG'],
  ['gzip', '\u001F\u008B'],
  ['snappy', '\u0082SNAPPY\0'],
  ['bellwether', 'BWSNAPSH'],
  ['bellwether', 'BWLOGSEG'],
  ['cluster', 'BWBACKUP'],
  ['sqlite', 'SQLite format 3\0'],
];

/** @throws the system's error */
export function kindOfFile(path: string): FileKind {
  const sample = Buffer.alloc(SAMPLE_BYTES);
  const file = openSync(path, 'r');
  try {
    return kindOfBytes(sample.subarray(0, readSync(file, sample, 0, SAMPLE_BYTES, 0)));
  } finally {
    closeSync(file);
  }
}

export function kindOfBytes(start: Buffer): FileKind {
  const text = start.toString('latin1', 0, SAMPLE_BYTES);
  // Preallocated, and never written to.
  if (/^\0*$/.test(text)) return 'empty';
  return BEGINNINGS.find(([, magic]) => text.startsWith(magic))?.[0] ?? 'other';
}

export const kindOfInput = ({ path, content }: InputFile): FileKind =>
  content === undefined ? kindOfFile(path) : kindOfBytes(content);

/** Receives a chunk that is valid only during the call. */
type Feed = (chunk: Uint8Array) => void;
type OnRead = (bytes: number) => void;

/**
 * Feeds the whole file, decompressed.
 *
 * @param onRead receives the number of raw bytes read since the last call
 * @throws ZookeeperFileError for damaged compressed data; the system's error
 */
export async function feedFile(file: InputFile, feed: Feed, onRead: OnRead): Promise<void> {
  for await (const chunk of unpacked(file, onRead)) {
    feed(chunk);
    // Lets signal handlers run.
    await nextTurn();
  }
}

/** The decompressed chunks. Each is valid only until the next one is requested. */
export async function* unpacked(file: InputFile, onRead: OnRead): AsyncGenerator<Uint8Array> {
  const kind = kindOfInput(file);
  if (kind === 'gzip') return yield* gzipChunks(file, onRead);
  if (kind !== 'snappy') return yield* plainChunks(file, onRead);
  const snappy = new SnappyReader(file.path);
  for (const chunk of plainChunks(file, onRead)) {
    const blocks: Uint8Array[] = [];
    snappy.feed(chunk, (block) => void blocks.push(new Uint8Array(block)));
    yield* blocks;
  }
  snappy.end();
}

function* plainChunks({ path, content }: InputFile, onRead: OnRead): Generator<Uint8Array> {
  for (const chunk of content === undefined ? fileChunks(path) : slicesOf(content)) {
    yield chunk;
    onRead(chunk.length);
  }
}

function* slicesOf(content: Buffer): Generator<Uint8Array> {
  for (let at = 0; at < content.length; at += CHUNK_BYTES)
    yield content.subarray(at, at + CHUNK_BYTES);
}

function* fileChunks(path: string): Generator<Uint8Array> {
  const file = openSync(path, 'r');
  try {
    const chunk = new Uint8Array(CHUNK_BYTES);
    for (;;) {
      const length = readSync(file, chunk, 0, CHUNK_BYTES, null);
      if (length === 0) return;
      yield chunk.subarray(0, length);
    }
  } finally {
    closeSync(file);
  }
}

async function* gzipChunks(
  { path, content }: InputFile,
  onRead: OnRead,
): AsyncGenerator<Uint8Array> {
  const packed: Readable =
    content === undefined
      ? createReadStream(path, { highWaterMark: CHUNK_BYTES })
      : Readable.from(slicesOf(content));
  const gunzip = createGunzip({ chunkSize: CHUNK_BYTES });
  packed.on('data', (chunk: Uint8Array) => onRead(chunk.length));
  packed.on('error', (error) => gunzip.destroy(error));
  packed.pipe(gunzip);
  let offset = 0;
  try {
    for await (const chunk of gunzip) {
      yield chunk as Uint8Array;
      offset += (chunk as Uint8Array).length;
    }
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    if (!code.startsWith('Z_')) throw error;
    const what =
      code === 'Z_BUF_ERROR' ? 'the gzip stream is truncated' : 'the gzip stream is damaged';
    const damage = code === 'Z_BUF_ERROR' ? 'cutOff' : 'damaged';
    throw new ZookeeperFileError(damage, { file: path, offset }, what);
  } finally {
    packed.destroy();
  }
}
