/* What a program would find in a folder, in a form that can be compared. */
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { removeDirectory } from '@bellwether/testbed';

export type Description = Readonly<Record<string, string>>;

const DATABASE = /\.db$/;
const OF_DATABASE = /\.db-(wal|shm|journal)$/;

const hash = (bytes: Buffer | string): string => createHash('md5').update(bytes).digest('hex');
const native = (path: string): Buffer => Buffer.from(path, 'latin1');

/** A file named `*.db` counts with its rows, after SQLite has recovered it. */
export function describeFolder(folder: string, below = ''): Description {
  const description: Record<string, string> = {};
  const names = new Map<number, string>();
  const visit = (directory: string): void => {
    for (const name of fs.readdirSync(native(folder + directory), 'latin1').sort()) {
      const path = `${directory}/${name}`;
      const place = native(folder + path);
      const stats = fs.lstatSync(place);
      const mode = (stats.mode & 0o7777).toString(8);
      if (stats.isDirectory()) {
        description[path] = `directory ${mode}`;
        visit(path);
      } else if (stats.isSymbolicLink())
        description[path] = `link ${fs.readlinkSync(place, 'latin1')}`;
      else if (DATABASE.test(name)) description[path] = `database ${mode} ${rowsOf(folder + path)}`;
      else if (names.has(stats.ino)) description[path] = `same as ${names.get(stats.ino)}`;
      else if (!OF_DATABASE.test(name) && stats.isFile()) {
        const time = Math.round(stats.mtimeMs * 1_000);
        description[path] = `file ${mode} ${time} ${stats.size} ${hash(fs.readFileSync(place))}`;
        names.set(stats.ino, path);
      }
    }
  };
  visit(below);
  return description;
}

const known = new Map<string, string>();

function rowsOf(file: string): string {
  const suffixes = ['', '-wal', '-journal'].filter((it) => fs.existsSync(native(file + it)));
  const files = suffixes.map((it) => [it, fs.readFileSync(native(file + it))] as const);
  const key = files.map(([suffix, bytes]) => suffix + hash(bytes)).join();
  if (known.has(key)) return known.get(key)!;
  const scratch = fs.mkdtempSync(join(tmpdir(), 'bellwether-rows-'));
  for (const [suffix, bytes] of files) fs.writeFileSync(join(scratch, `copy${suffix}`), bytes);
  const database = new DatabaseSync(join(scratch, 'copy'));
  try {
    const all = (sql: string) => database.prepare(sql).all();
    database.exec('PRAGMA synchronous = OFF');
    const check = Object.values(all('PRAGMA integrity_check')[0]!).join();
    const rows =
      all("SELECT 1 FROM sqlite_master WHERE name = 't'").length > 0
        ? all('SELECT id, hex(v) FROM t')
        : [];
    known.set(key, `${check} ${rows.length} ${hash(JSON.stringify(rows))}`);
    return known.get(key)!;
  } catch (error) {
    return (error as Error).message;
  } finally {
    database.close();
    removeDirectory(scratch);
  }
}
