/* Recognizes the files that the usual databases keep open for writing. */
import { open, readdir, realpath, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const NAMES = [
  /\/pg_wal\/[\dA-F]{24}$/, // PostgreSQL
  /\/global\/(pg_control|1260|1262)$/, // PostgreSQL before its first write
  /\/ibdata1$/, // MariaDB and MySQL
  /\/WiredTiger\.wt$/, // MongoDB
  /\/MANIFEST-\d{6}$/, // LevelDB and RocksDB
  /\/\d{6}\.vlog$/, // Badger
  /\/wal\/\d{8}$/, // Prometheus
  /\/translog-\d+\.tlog$/, // Elasticsearch and OpenSearch
  /\.mv\.db$/, // H2
];

/** Offsets and bytes. */
const SIGNATURES = [
  [0, 'SQLite format 3\0'],
  [8, 'DUCK'], // DuckDB
  [16, '\xed\xda\x0c\xed'], // bbolt, as in etcd
  [16, '\xde\xc0\xef\xbe'], // LMDB
] as const;

/** Where Django, Rails, Prisma, Flask, Laravel and Symfony keep SQLite files, from their project on. */
const USUAL_DIRECTORIES = ['.', 'db', 'storage', 'prisma', 'instance', 'database', 'var'];

/** Finds databases that are open only during a request, and so escape a look at the descriptors. */
export async function changedInProject(project: string, sinceMs: number): Promise<string[]> {
  const changed: string[] = [];
  for (const directory of USUAL_DIRECTORIES.map((it) => join(project, it))) {
    const names = await readdir(directory).catch(() => []);
    for (const name of names.filter((it) => /\.(db|sqlite)3?$/i.test(it))) {
      const path = await realpath(join(directory, name)).catch(() => '');
      if (((await stat(path).catch(() => undefined))?.mtimeMs ?? 0) > sinceMs) changed.push(path);
    }
  }
  return changed;
}

export async function isDatabase(path: string): Promise<boolean> {
  try {
    // Opening a device or a pipe could have an effect.
    if (/^\/(proc|sys)\//.test(path) || !(await stat(path)).isFile()) return false;
    if (NAMES.some((it) => it.test(path))) return true;
    const head = await headOf(path);
    return SIGNATURES.some(([at, text]) => head.startsWith(text, at));
  } catch {
    return false;
  }
}

/** The first bytes of a file, one character for each. */
export async function headOf(path: string): Promise<string> {
  const file = await open(path);
  const { buffer } = await file.read(Buffer.alloc(20), 0, 20, 0).finally(() => file.close());
  return buffer.toString('latin1');
}

/**
 * True for a file that the program would not find after a reboot or at its next start either: one in
 * a cache, in memory, or in a private temporary directory that it has made, as for a browser's profile.
 */
export async function isScratch(path: string, startedMs: number): Promise<boolean> {
  if (/^\/(dev\/shm|run)\/|\/\.cache\//.test(path)) return true;
  const base = [tmpdir(), '/tmp', '/var/tmp'].find((it) => path.startsWith(`${it}/`));
  if (base === undefined) return false;
  const top = path.slice(0, path.indexOf('/', base.length + 1));
  const stats = await stat(top).catch(() => undefined);
  return (
    stats?.isDirectory() === true && (stats.mode & 0o077) === 0 && stats.birthtimeMs >= startedMs
  );
}
