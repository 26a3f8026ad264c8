import { createReadStream, statSync } from 'node:fs';
import { isOpenAs, isStream, STANDARD_STREAM } from '@bellwether/storage';
import { DataError } from '../../common/data-error.ts';
import {
  type InputFile,
  kindOfBytes,
  SAMPLE_BYTES,
} from '../../zookeeper/backup-format/file-content.ts';

/** The largest Buffer of Node.js 20. */
const HELD_BYTES_MAX = 2 ** 32;

/**
 * Reads `-` or a pipe into memory: it is needed more than once, and a container may have no place
 * for a temporary file. Returns undefined for any other path.
 *
 * @throws DataError; the system's error
 */
async function readIfStream(path: string): Promise<InputFile | undefined> {
  if (path !== STANDARD_STREAM && !isStream(path)) return undefined;
  const isStdin = path === STANDARD_STREAM || isOpenAs(path, 0);
  const name = path === STANDARD_STREAM ? 'standard input' : path;
  if (isStdin && process.stdin.isTTY) {
    throw new DataError(`${name} is a terminal: pipe a backup into it, or name a file`);
  }
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of isStdin ? process.stdin : createReadStream(path)) {
    const isFirst = bytes < SAMPLE_BYTES;
    chunks.push(chunk as Buffer);
    bytes += (chunk as Buffer).length;
    if (bytes > HELD_BYTES_MAX) throw new DataError(`${name} exceeds 4 GiB: save it to a file`);
    // Reject unrelated data early, since the stream may be endless.
    if (isFirst && bytes >= SAMPLE_BYTES && !isWorthReading(Buffer.concat(chunks))) break;
  }
  return { path: name, bytes, content: Buffer.concat(chunks) };
}

const isWorthReading = (start: Buffer): boolean => !['empty', 'other'].includes(kindOfBytes(start));

/** A regular file, `-` or a pipe. @throws DataError; the system's error */
export async function openInput(path: string): Promise<InputFile> {
  const held = await readIfStream(path);
  if (held !== undefined) return held;
  const stats = statSync(path);
  if (stats.isFile()) return { path, bytes: stats.size };
  throw new DataError(
    `${path}: not a regular file. Specify a backup file, or use "bellwether import" for a ZooKeeper data directory`,
  );
}

/** Replaces each `-` and pipe among the paths by its content. */
export async function withStreamsRead(
  paths: readonly string[],
): Promise<readonly (string | InputFile)[]> {
  const inputs: (string | InputFile)[] = [];
  for (const path of paths) inputs.push((await readIfStream(path)) ?? path);
  return inputs;
}
