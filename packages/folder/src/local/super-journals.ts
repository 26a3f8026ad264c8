/*
 * A transaction over attached databases has a super-journal, whose absolute path ends each of their
 * journals (sqlite.org/atomiccommit.html, section 5). If that path does not exist, SQLite takes the
 * transaction for committed. So in a folder that lies elsewhere, half of one would not be rolled back.
 */
import * as fs from 'node:fs';
import { nameOf } from '../paths.ts';
import { readAt, writeAll } from './files.ts';
import { withFile } from './sqlite-files.ts';

export const SUPER_JOURNAL = /-mj[\dA-F]{6}9[\dA-F]{2}$/;

const MAGIC = Buffer.from('d9d505f920a163d7', 'hex');
/** The length of the path, its checksum, and `MAGIC`. */
const TRAILER_BYTES = 16;
const PATH_BYTES_MAX = 4_096;

/**
 * Makes ordinary journals of those whose super-journal is among `paths`, so that they are rolled
 * back wherever they are, and returns those super-journals, which are then of no use. Call it while
 * no process uses the databases.
 *
 * @param open opens one of `paths` for reading and writing
 */
export function detachJournals(
  paths: readonly string[],
  open: (path: string) => number | undefined,
): readonly string[] {
  const uncommitted = new Map(
    paths.filter((it) => SUPER_JOURNAL.test(it)).map((it) => [nameOf(it), it]),
  );
  if (uncommitted.size === 0) return [];
  const detached = new Set<string>();
  const detach = (journal: number): void => {
    const { size } = fs.fstatSync(journal);
    const length = Math.min(size, PATH_BYTES_MAX + TRAILER_BYTES);
    const end = readAt(journal, Buffer.alloc(length), size - length);
    if (length < TRAILER_BYTES || !end.subarray(-MAGIC.length).equals(MAGIC)) return;
    const path = uncommitted.get(nameOf(end.toString('latin1', 0, length - TRAILER_BYTES)));
    if (path === undefined) return;
    writeAll(journal, Buffer.alloc(MAGIC.length), size - MAGIC.length);
    fs.fsyncSync(journal);
    detached.add(path);
  };
  for (const path of paths) if (path.endsWith('-journal')) withFile(open(path), detach);
  return [...detached];
}
