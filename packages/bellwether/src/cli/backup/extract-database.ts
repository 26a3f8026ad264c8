import { existsSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import {
  type Image,
  type Manifest,
  stateBytesOf,
  summaryOf,
  unfinishedPath,
} from '@bellwether/cluster/internal';
import { EXIT_USAGE } from '../../common/exit-codes.ts';
import { UserError } from '../../common/user-error.ts';
import { loadSqlite } from '../../tools/backup/sqlite.ts';
import { someNames } from '../../tools/migrate/group-names.ts';
import { openInput } from '../../tools/migrate/input-file.ts';
import { openAnyBackup } from '../../zookeeper/backup-format/cluster-file.ts';
import { removingOnSignal } from '../file-work.ts';
import type { Reporter } from './restore-cluster.ts';
import { counted } from './restore-text.ts';

/** Runs `restore --database`. @returns the JSON report */
export async function extractDatabase(
  path: string,
  wanted: string | true,
  options: { readonly to?: string; readonly check: boolean },
  { progress, say }: Reporter,
): Promise<object> {
  const to = newFile(options.to);
  const image = await openAnyBackup(await openInput(path), progress);
  const database = partNamed(wanted, image.manifest, path);
  const title = database === null ? 'The database' : `Database ${database}`;
  const { saveDatabase } = await loadSqlite();
  if (options.check) {
    await summaryOf(image);
    say(`${title} would be written to ${to}.`);
    return { database };
  }
  await removingOnSignal(unfinishedPath(to), () => saveDatabase(stateBytesIn(image, database), to));
  const bytes = statSync(to).size;
  say(`${title} is in ${to}, an SQLite file of ${counted(bytes, 'byte')}.`);
  return { database, to, bytes };
}

/** A standalone database is the default group. A host does not record the kinds of its groups. */
function partNamed(wanted: string | true, { kind, groups }: Manifest, path: string): string | null {
  if (kind === 'cluster') return null;
  const names = groups
    .filter((it) => kind === 'host' || it.kind === 'sqlite')
    .map(({ name }) => name);
  const name = wanted === true && names.length === 1 ? names[0]! : wanted;
  if (name !== true && names.includes(name)) return name;
  const found = names.length === 0 ? 'none' : someNames(names);
  if (name === true)
    throw new UserError(`--database needs a name: ${path} has ${found}`, EXIT_USAGE);
  throw new UserError(`${path} has no database ${JSON.stringify(name)}: it has ${found}`);
}

function newFile(to: string | undefined): string {
  if (to === undefined || unfinishedPath(to) === undefined) {
    throw new UserError('--database needs --to FILE, the SQLite file to create', EXIT_USAGE);
  }
  return newDatabaseFile(to, 'name a new file with --to');
}

/** @throws UserError */
export function newDatabaseFile(to: string, remedy = 'name a new file'): string {
  // SQLite would apply a journal of that name to the new file.
  const taken = [to, `${to}-wal`, `${to}-journal`].find((it) => existsSync(it));
  if (taken !== undefined) throw new UserError(`${taken} exists: ${remedy}`);
  return resolve(to);
}

/** Reads the backup to its end, which verifies it. */
export async function* stateBytesIn(
  { parts }: Image,
  name: string | null,
): AsyncGenerator<Uint8Array> {
  for await (const part of parts) if (part.group === name) yield* stateBytesOf(part);
}
