/* Writes a snapshot as plain folders. */
import * as fs from 'node:fs';
import { promisify } from 'node:util';
import { applyAttributes, secondsOf, writeAll } from '../local/files.ts';
import { detachJournals } from '../local/super-journals.ts';
import { bytesOfText, native, parentOf } from '../paths.ts';
import type { Entry } from './entry.ts';
import { decode } from './operations.ts';
import { type FolderSummary, summaryOf } from './reading.ts';
import { Tree } from './tree.ts';

/** A file system commits concurrent flushes together. */
const FLUSHES_MAX = 64;

const flush = promisify(fs.fsync);

type Place = (path: string) => string | Buffer;

/**
 * Gives each folder a subdirectory of its name. Symbolic links are created last, so nothing is
 * written through one.
 *
 * @param chunks as the state machine's `snapshot` has yielded them
 * @param directory exists, and is empty
 */
export async function saveFolder(
  chunks: AsyncIterable<Uint8Array>,
  directory: string,
): Promise<FolderSummary> {
  const place: Place = (path) => native(`${bytesOfText(directory)}/${path}`);
  const tree = await writeFiles(chunks, place);
  const paths = [...tree.paths()].sort().reverse();
  const files = paths.filter((path) => tree.get(path)!.kind === 'file');
  detachJournals(files, (path) => fs.openSync(place(path), 'r+'));
  const isReachable = (path: string): boolean =>
    path === '' || (tree.get(path)?.kind === 'directory' && isReachable(parentOf(path)));
  for (const path of paths) {
    const { kind, target } = tree.get(path)!;
    if (kind === 'hardLink' && tree.get(target)?.kind === 'file')
      fs.linkSync(place(target), place(path));
  }
  const reachable = paths.filter((path) => isReachable(parentOf(path)));
  for (let at = 0; at < reachable.length; at += FLUSHES_MAX)
    await Promise.all(
      reachable.slice(at, at + FLUSHES_MAX).map((it) => finish(place(it), tree.get(it)!)),
    );
  return summaryOf(tree);
}

async function writeFiles(chunks: AsyncIterable<Uint8Array>, place: Place): Promise<Tree> {
  const tree = new Tree();
  let [isPublished, file] = [false, undefined as number | undefined];
  const close = (): void => void (file !== undefined && fs.closeSync(file));
  try {
    // What follows the published state is a draft. Reading it to its end verifies a backup.
    for await (const chunk of chunks) {
      for (const operation of isPublished ? [] : decode(chunk)) {
        if (isPublished) break;
        if (operation.type === 'write') writeAll(file!, operation.bytes, operation.offset);
        else tree.replay(operation);
        isPublished = operation.type === 'publish';
        if (operation.type !== 'put') continue;
        const { path, kind, size } = operation;
        close();
        file = undefined;
        fs.mkdirSync(place(kind === 'directory' ? path : parentOf(path)), { recursive: true });
        if (kind === 'file') fs.ftruncateSync((file = fs.openSync(place(path), 'wx', 0o600)), size);
      }
    }
  } finally {
    close();
  }
  if (!isPublished) throw new Error("the folder's snapshot is incomplete");
  return tree;
}

async function finish(place: string | Buffer, entry: Entry): Promise<void> {
  if (entry.kind === 'hardLink') return;
  if (entry.kind === 'symlink') {
    fs.symlinkSync(native(entry.target), place);
    return fs.lutimesSync(place, secondsOf(entry), secondsOf(entry));
  }
  const descriptor = fs.openSync(place, 'r');
  try {
    applyAttributes(descriptor, entry);
    await flush(descriptor);
  } finally {
    fs.closeSync(descriptor);
  }
}
