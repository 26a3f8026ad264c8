/*
 * Every backup carries a tag of its history, so that a cluster that has started empty never destroys
 * its predecessor's backup by writing to the same path.
 */
import { createHash } from 'node:crypto';
import { dirname } from 'node:path';
import { readIdentity, RealFileSystem } from '@bellwether/storage';
import { ClusterError } from '../../shared/errors.ts';
import { chunksOf, codeOf, type Facts, factsOf, type FileCalls } from './file-calls.ts';
import { flushDirectory, giveOwner, mayWrite } from './file-calls.ts';
import { writeNewFile } from './new-file.ts';

/** Reads the tag of a backup file; undefined for a file from ZooKeeper or from an older release. */
export type ReadTag = (file: string, files: FileCalls) => Promise<string | undefined>;

/** Eight hexadecimal digits. */
export const tagOf = (text: string): string =>
  createHash('sha256').update(text).digest('hex').slice(0, 8);

/** Removing groups can be routine, so all files that differ only by such groups share one copy. */
export const REMOVED_GROUPS_TAG = 'removed-groups';

interface Source {
  readonly dataDir: string;
  /** The cluster's identity, if a running node knows it. */
  readonly identity?: string | undefined;
  /** Undefined for the default group. A group that is removed and added again has a new id. */
  readonly groupId?: number | undefined;
}

/** The tag of one group's history; undefined while the cluster has no identity. */
export function historyTag({ dataDir, identity, groupId }: Source): string | undefined {
  const id = identity ?? readIdentity(new RealFileSystem(), dataDir)?.id;
  return id && tagOf(groupId === undefined ? id : `${id}/${groupId}`);
}

/**
 * Copies `file` aside if `replacement` has another history. There is one copy for each history.
 *
 * @returns the copy, if one was made
 * @throws ClusterError BACKUP_FAILED if there is no place for it; system errors
 */
export async function keepOtherHistory(
  files: FileCalls,
  file: string,
  replacement: string,
  readTag: ReadTag,
): Promise<string | undefined> {
  const stats = await factsOf(files, file);
  if (stats === undefined || stats.size === 0) return undefined;
  const tag = await readTag(file, files).catch(() => undefined);
  if (tag === (await readTag(replacement, files))) return undefined;
  if ((await mayWrite(files, dirname(file))) && !(await isMounted(files, file))) {
    const kept = `${file}.kept-${tag ?? Math.round(stats.mtimeMs)}`;
    await copyDurably(files, file, stats, kept);
    return kept;
  }
  // Otherwise an upgrade or a removal would stop every job that writes to a mounted file.
  if (tag === undefined || tag === REMOVED_GROUPS_TAG) return undefined;
  const fault = `${file} is a backup of another history, and no copy can be kept next to it`;
  throw new ClusterError(
    'BACKUP_FAILED',
    `${fault}: name another file, or copy and empty this one`,
  );
}

/** A copy next to a mounted file would be lost with its container. No hard link crosses a mount. */
async function isMounted(files: FileCalls, file: string): Promise<boolean> {
  const probe = `${file}.${process.pid}.link`;
  try {
    await files.call('link', file, probe);
    return false;
  } catch (error) {
    return codeOf(error) === 'EXDEV';
  } finally {
    await files.call('rm', probe, { force: true });
  }
}

/** A hard link would not do, because the file may be overwritten in place. */
async function copyDurably(files: FileCalls, file: string, facts: Facts, target: string) {
  const unfinished = `${target}.tmp`;
  try {
    await files.call('rm', unfinished, { force: true });
    await writeNewFile(unfinished, chunksOf(files, file), files);
    await giveOwner(files, facts, unfinished);
    await files.call('chmod', unfinished, facts.mode & 0o777).catch(() => undefined);
    await files.call('rename', unfinished, target);
    await flushDirectory(files, dirname(target));
  } finally {
    await files.call('rm', unfinished, { force: true });
  }
}
