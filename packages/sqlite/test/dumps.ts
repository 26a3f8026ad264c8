import { readFileSync } from 'node:fs';

/** The output of two versions of the sqlite3 shell for one database, the second after a VACUUM. */
export const SHELLS = ['3.40', '3.53'];

export const dumpOf = (shell: string): string =>
  readFileSync(new URL(`testdata/dump-${shell}.sql`, import.meta.url), 'utf8');

export const NEXT_NOTE = "INSERT INTO notes (body) VALUES ('two more')";

/** A query, and its row after NEXT_NOTE. */
export const CONTENTS = `SELECT body, hex(data), score, (SELECT max(id) FROM notes),
  (SELECT count(*) FROM search('two')), (SELECT id FROM places WHERE low < 2),
  (SELECT stat FROM sqlite_stat1 WHERE idx = 'by_note') FROM notes WHERE id = 1`;
export const EXPECTED = ["grüße; it's \\u000a\r\n-- two", '00FF', Infinity, 91, 2, 7, '1 1'];

export const asDump = (sql: string): string =>
  `PRAGMA foreign_keys=OFF;\nBEGIN TRANSACTION;\n${sql}\nCOMMIT;\n`;
