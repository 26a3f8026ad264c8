import { existsSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { type Image, stateBytesOf, summaryOf, unfinishedPath } from '@bellwether/cluster/internal';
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
  database: string,
  options: { readonly to?: string; readonly check: boolean },
  { progress, say }: Reporter,
): Promise<object> {
  const to = newFile(options.to);
  const image = await openAnyBackup(await openInput(path), progress);
  const names = image.manifest.groups
    .filter(({ kind }) => kind === 'sqlite')
    .map(({ name }) => name);
  if (!names.includes(database)) {
    const found = names.length === 0 ? 'none' : someNames(names);
    throw new UserError(`${path} has no database ${JSON.stringify(database)}: it has ${found}`);
  }
  const { saveDatabase } = await loadSqlite();
  if (options.check) {
    await summaryOf(image);
    say(`Database ${database} would be written to ${to}.`);
    return { database };
  }
  await removingOnSignal(unfinishedPath(to), () => saveDatabase(bytesOf(image, database), to));
  const bytes = statSync(to).size;
  say(`Database ${database} is in ${to}, an SQLite file of ${counted(bytes, 'byte')}.`);
  return { database, to, bytes };
}

function newFile(to: string | undefined): string {
  if (to === undefined || unfinishedPath(to) === undefined) {
    throw new UserError('--database needs --to FILE, the SQLite file to create', EXIT_USAGE);
  }
  // SQLite would apply a journal of that name to the new file.
  const taken = [to, `${to}-wal`, `${to}-journal`].find((it) => existsSync(it));
  if (taken !== undefined) throw new UserError(`${taken} exists: name a new file with --to`);
  return resolve(to);
}

/** Reads the backup to its end, which verifies it. */
async function* bytesOf({ parts }: Image, name: string): AsyncGenerator<Uint8Array> {
  for await (const part of parts) if (part.group === name) yield* stateBytesOf(part);
}
