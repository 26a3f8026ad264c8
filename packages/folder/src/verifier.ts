import { setTimeout as delay } from 'node:timers/promises';
import { FOLDER_LIMITS } from './limits.ts';
import type { LocalFolders } from './local/local-folders.ts';
import { withFile } from './local/sqlite-files.ts';
import { differenceAt } from './mirror/file-copy.ts';
import { pace } from './pace.ts';
import type { Store } from './state/store.ts';

export interface VerifierParts {
  readonly local: LocalFolders;
  readonly store: () => Store | undefined;
  /** The name may differ from the store there. It may also just be in the middle of a change. */
  readonly doubt: (path: string, offset: number) => void;
  readonly signal: AbortSignal;
}

/**
 * Reads every stored block, which tests its checksum, and compares it with the folder.
 *
 * @param stepMs the pause after each chunk or file
 */
export async function verify({ local, store, doubt, signal }: VerifierParts, stepMs: number) {
  const rest = (): Promise<void> =>
    stepMs > 0 ? delay(stepMs, undefined, { signal, ref: false }) : pace();
  const paths = [...(store()?.tree.draft.keys() ?? [])];
  for (const path of paths) {
    const isKnown = (): boolean => local.known.get(path) !== undefined;
    if (store()?.tree.published(path)?.kind === 'directory' && isKnown()) {
      const names = new Set(await local.list(path).catch(() => []));
      for (const it of local.known.childrenOf(path)) if (!names.delete(it)) doubt(it, 0);
      for (const it of names) doubt(it, 0);
    }
    for (let offset = 0; ; offset += FOLDER_LIMITS.chunkBytes) {
      const entry = store()?.tree.published(path);
      if (entry?.kind !== 'file') break;
      const isLast = offset + FOLDER_LIMITS.chunkBytes >= entry.size;
      const differs = (file: number | undefined): boolean =>
        offset < entry.size && differenceAt(store()!, entry, file, offset) !== undefined;
      const stats = isKnown() ? local.stat(path) : undefined;
      if (!isKnown() || (stats && local.isLocked(path, stats))) differs(undefined);
      else if (withFile(local.open(path), differs) ?? true) doubt(path, offset);
      else if (isLast && stats?.size !== entry.size) doubt(path, offset);
      if (isLast) break;
      await rest();
    }
    await rest();
  }
}
