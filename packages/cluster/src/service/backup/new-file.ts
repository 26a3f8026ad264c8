import { PRIVATE_FILE } from '@bellwether/storage';
import { type FileCalls, OWN_CALLS } from './file-calls.ts';

type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

const BLOCK_BYTES = 2 * 2 ** 20;
const UNFLUSHED_BYTES_MAX = 4 * BLOCK_BYTES;

/** Writes and flushes a private file. Returns its size. */
export async function writeNewFile(path: string, chunks: Chunks, files = OWN_CALLS) {
  const [fd] = await files.call('open', path, 'wx', PRIVATE_FILE.mode);
  try {
    const bytes = await fill(files, fd, chunks);
    await files.call('fsync', fd);
    return bytes;
  } finally {
    await files.call('close', fd);
  }
}

/**
 * The file is flushed as it grows, because one flush at the end would occupy the disk for long
 * enough to delay those of the log.
 */
export async function fill(files: FileCalls, fd: unknown, chunks: Chunks): Promise<number> {
  let [bytes, flushedBytes] = [0, 0];
  for await (const block of blocksOf(chunks)) {
    await files.call('writeFile', fd, block);
    bytes += block.length;
    if (bytes - flushedBytes < UNFLUSHED_BYTES_MAX) continue;
    await files.call('fdatasync', fd);
    flushedBytes = bytes;
  }
  return bytes;
}

/** Each write costs a turn of a busy event loop, so they are large. The blocks share one buffer. */
async function* blocksOf(chunks: Chunks): AsyncGenerator<Uint8Array> {
  const block = Buffer.allocUnsafeSlow(BLOCK_BYTES);
  let filled = 0;
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length;) {
      const part = chunk.subarray(at, at + block.length - filled);
      block.set(part, filled);
      at += part.length;
      filled = (filled + part.length) % block.length;
      if (filled === 0) yield block;
    }
  }
  yield block.subarray(0, filled);
}
