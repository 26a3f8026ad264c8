/*
 * Keeps what a program has written last, if that could not be replicated. The files are
 * copied, not moved, so the mirror repairs the folders as after any other failover.
 */
import type * as fs from 'node:fs';
import { FOLDER_LIMITS } from '../limits.ts';
import type { LocalFolders } from '../local/local-folders.ts';
import { pace } from '../pace.ts';
import type { Store } from '../state/store.ts';
import { isPublished } from './file-copy.ts';
import type { SetAside } from './set-aside.ts';

/** Paths are those on this machine. */
export interface Unsent {
  readonly kept: readonly string[];
  /** Has the copies of `kept`. */
  readonly directory: string | undefined;
  /** The files for which there was no room. */
  readonly dropped: readonly string[];
}

interface Found {
  readonly path: string;
  readonly stats: fs.Stats;
}

/** Copies the files that have changed since that time, and differ from the cluster's. */
export async function keepUnsent(
  local: LocalFolders,
  store: Store | undefined,
  aside: SetAside,
  sinceMs: number,
): Promise<Unsent> {
  const found = new Map<string, Found>();
  const visit = async (path: string): Promise<void> => {
    const stats = local.stat(path);
    if (stats === undefined || local.isLocked(path, stats)) return;
    if (stats.isDirectory()) for (const child of await local.list(path)) await visit(child);
    await pace();
    if (!stats.isFile() || !isSince(stats, sinceMs) || isScratch(path, stats)) return;
    if (await isPublished(local, store, path).catch(() => false)) return;
    // A database and its journal are only useful together.
    const database = path.replace(/-(wal|journal)$/, '');
    for (const it of [database, `${database}-wal`, `${database}-journal`]) {
      const stats = local.stat(it);
      if (stats?.isFile()) found.set(it, { path: it, stats });
    }
  };
  for (const root of local.roots.keys()) await visit(root);

  const [kept, dropped]: [string[], string[]] = [[], []];
  let directory: string | undefined;
  let room = found.size > 0 ? await aside.roomForCopies().catch(() => 0) : 0;
  // A large log must not take the room of a small save.
  for (const { path, stats } of [...found.values()].sort((a, b) => a.stats.size - b.stats.size)) {
    room -= Math.max(stats.size, FOLDER_LIMITS.unsentFileBytesMin);
    const copy = room < 0 ? undefined : await aside.copy(path, stats).catch(() => undefined);
    (copy === undefined ? dropped : kept).push(local.describe(path));
    directory ??= copy;
  }
  return { kept, directory, dropped };
}

/** On some file systems, timestamps advance only every second or two. */
const isSince = ({ ctimeMs }: fs.Stats, sinceMs: number): boolean =>
  ctimeMs >= sinceMs - (ctimeMs % 1_000 === 0 ? 2_000 : FOLDER_LIMITS.tickMs);

const isScratch = (path: string, { size }: fs.Stats): boolean =>
  path.endsWith('-shm') || (size === 0 && /-(wal|journal)$/.test(path));
