/* What a folder holds before the cluster has it. */
import { createHash, type Hash } from 'node:crypto';
import * as fs from 'node:fs';
import { FOLDER_LIMITS } from '../limits.ts';
import { pace } from '../pace.ts';
import { kindOf, readAt } from './files.ts';
import type { LocalFolders } from './local-folders.ts';

export interface Survey {
  readonly files: number;
  readonly bytes: number;
  /** Equal for equal names and contents if those were read. Otherwise it changes with any file. */
  readonly fingerprint: string;
  /** The real paths of the symbolic links that point out of the folders. */
  readonly links: readonly string[];
}

export async function survey(
  local: LocalFolders,
  roots: readonly string[],
  depth: 'names' | 'contents',
): Promise<Survey> {
  const hash = createHash('sha256');
  const buffer = Buffer.allocUnsafe(FOLDER_LIMITS.chunkBytes);
  const links: string[] = [];
  let [files, bytes] = [0, 0];
  const visit = async (path: string): Promise<void> => {
    const stats = local.stat(path);
    const kind = stats && !local.isLocked(path, stats) ? kindOf(stats) : undefined;
    if (kind === 'directory') for (const it of (await local.list(path)).sort()) await visit(it);
    if (stats === undefined || kind === undefined || kind === 'directory') return;
    files += 1;
    bytes += stats.size;
    hash.update(`${path}\0${stats.size}\0${depth === 'names' ? stats.ctimeMs : ''}\0`);
    if (kind === 'symlink') {
      const target = local.readLink(path) ?? '';
      hash.update(target);
      if (local.pointsOutside(path, target)) links.push(local.describe(path));
    } else if (depth === 'contents') await addContents(hash, local.open(path), buffer);
    await pace();
  };
  for (const root of roots.toSorted()) await visit(root);
  return { files, bytes, links, fingerprint: hash.digest('hex').slice(0, 32) };
}

async function addContents(hash: Hash, descriptor: number | undefined, buffer: Buffer) {
  if (descriptor === undefined) return;
  try {
    for (let at = 0, isWhole = true; isWhole; at += buffer.length) {
      const chunk = readAt(descriptor, buffer, at);
      hash.update(chunk);
      isWhole = chunk.length === buffer.length;
      await pace();
    }
  } finally {
    fs.closeSync(descriptor);
  }
}
