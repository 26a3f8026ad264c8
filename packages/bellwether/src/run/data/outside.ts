/* Places outside the folders whose files a failover would lose. */
import { access, constants, readlink, realpath, stat } from 'node:fs/promises';
import { basename, dirname, resolve } from 'node:path';
import { exclusionsOf, type FolderReplica } from '@bellwether/folder';
import { shellWord } from '../../common/printed-commands.ts';
import type { DataSettings } from '../settings.ts';
import { headOf, isScratch } from './database-files.ts';

/** A symbolic link through which the program can write outside the folders. */
export interface LinkOut {
  readonly link: string;
  readonly target: string;
}

/** A bare name matches only the file's own, because one such as `tmp` is meant for the folders. */
export function exclusionsOutside(patterns: readonly string[]): (place: string) => boolean {
  const ofPaths = exclusionsOf(patterns.filter((it) => it.startsWith('/')));
  const ofNames = exclusionsOf(patterns.filter((it) => !it.includes('/')));
  // They expect the name of a folder first, and one character for each byte.
  const pathOf = (place: string): string => Buffer.from(`root${place}`).toString('latin1');
  return (place) => ofPaths.test(pathOf(place)) || ofNames.test(pathOf(`/${basename(place)}`));
}

/** The first of these links that leads to a writable directory or file, other than a program. */
export async function findLinkOut(
  links: readonly string[],
  { excludeOutside }: DataSettings,
  replica: FolderReplica,
  startedMs: number,
): Promise<LinkOut | undefined> {
  const isExcluded = exclusionsOutside(excludeOutside);
  const isIgnored = (place: string): boolean =>
    isExcluded(place) || /^\/(dev|proc|sys)(\/|$)/.test(place);
  for (const link of links) {
    try {
      // An excluded place is not touched, since its mount may hang.
      if (isIgnored(resolve(dirname(link), await readlink(link)))) continue;
      const target = await realpath(link);
      if (isIgnored(target) || replica.covers(target) !== 'outside') continue;
      await access(target, constants.W_OK);
      const stats = await stat(target);
      const holdsData = stats.isDirectory() || (stats.isFile() && !(await isProgram(target)));
      if (holdsData && !(await isScratch(target, startedMs))) return { link, target };
    } catch {
      // It leads nowhere, or to something read-only.
    }
  }
  return undefined;
}

/** Modes do not tell, because `chmod -R 755` makes data executable too. */
async function isProgram(path: string): Promise<boolean> {
  const head = await headOf(path);
  return head.startsWith('\x7fELF') || head.startsWith('#!/');
}

export const adviceOn = ({ target }: LinkOut): string =>
  `add --data for that place, or move it into the folder. If the program does not write there, or all machines share it, add --exclude ${shellWord(target)}`;
