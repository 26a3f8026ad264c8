import * as fs from 'node:fs';
import { basename, join } from 'node:path';
import { runLater } from '@bellwether/testbed';

/** The system's, since the replicas' user may be unable to read one in the PATH. */
export const PYTHON = '/usr/bin/python3';
const HEADER = 'SQLite format 3\0';
const CHECK = `import sqlite3, sys
print(*(row[0] for row in sqlite3.connect(sys.argv[1]).execute('PRAGMA integrity_check')))`;

export function whyNoPython(): string | undefined {
  return fs.existsSync(PYTHON) ? undefined : `${PYTHON} is not installed (Debian: python3)`;
}

/** The result of `PRAGMA integrity_check` for each database below the folders, by its name. */
export async function checkDatabases(folders: readonly string[]): Promise<Record<string, string>> {
  const results: Record<string, string> = {};
  for (const file of folders.flatMap(filesBelow).filter(isDatabase))
    results[basename(file)] = (await runLater(PYTHON, ['-I', '-c', CHECK, file])).trim();
  return results;
}

function filesBelow(folder: string): readonly string[] {
  const entries = fs.readdirSync(folder, { recursive: true, withFileTypes: true });
  return entries.filter((it) => it.isFile()).map((it) => join(it.parentPath, it.name));
}

function isDatabase(file: string): boolean {
  return fs.readFileSync(file).toString('latin1', 0, HEADER.length) === HEADER;
}
