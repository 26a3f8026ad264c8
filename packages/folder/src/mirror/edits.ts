/* What somebody has done to a folder while its replica was stopped, such as restoring a backup. */
import type { Stats } from 'node:fs';
import { kindOf } from '../local/files.ts';
import type { LocalFolders } from '../local/local-folders.ts';
import { pace } from '../pace.ts';
import type { Store } from '../state/store.ts';
import { isPublished } from './file-copy.ts';
import type { Stop } from './stamp.ts';
import { isScratch } from './writer.ts';

/**
 * True if a change since the stop makes the folder differ from the cluster's. An empty folder has
 * nothing to offer, and is simply filled again.
 */
export async function isEdited(
  local: LocalFolders,
  store: Store,
  root: string,
  stop: Stop,
): Promise<boolean> {
  if (stop.atMs === Infinity) return false;
  const { tree } = store;
  let [hasFiles, differs] = [false, false];
  // After a crash every folder may lag, and a start script's chown must not make that an edit.
  const timeOf = (stats: Stats): number =>
    stop.wasWriting ? Math.max(stats.birthtimeMs, stats.mtimeMs) : stats.ctimeMs;
  const visit = async (path: string, isInChanged: boolean): Promise<void> => {
    const stats = local.stat(path);
    const kind = stats && kindOf(stats);
    if (kind === undefined || local.isLocked(path, stats!) || isScratch(path, stats!)) return;
    // A directory that was moved here has a new time, but its contents have not.
    const isChanged = isInChanged || timeOf(stats!) > stop.atMs;
    const entry = tree.published(path);
    await pace();
    if (kind === 'directory') {
      const children = await local.list(path);
      const names = new Set(children);
      const isLacking = (it: string): boolean =>
        !names.has(it) && tree.published(it) !== undefined && !local.isExcluded(it);
      differs ||= isChanged && tree.childrenOf(path).some(isLacking);
      for (const child of children) if (!differs || !hasFiles) await visit(child, isChanged);
      return;
    }
    hasFiles = true;
    if (differs || !isChanged) return;
    if (kind === 'symlink') differs = entry?.target !== local.readLink(path);
    else differs = !(await isPublished(local, store, path));
  };
  await visit(root, false);
  return hasFiles && differs;
}
