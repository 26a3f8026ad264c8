import { describe, expect, it } from 'vitest';
import { useHosts } from './support.ts';

const newDatabase = useHosts(1);
const family = (action: string): string => `
  CREATE TABLE p (id INTEGER PRIMARY KEY, up REFERENCES p ON DELETE CASCADE);
  CREATE TABLE c (p REFERENCES p ${action});
  INSERT INTO p (id) VALUES (1), (2), (3); INSERT INTO c SELECT id FROM p`;
const replace = (id: number): string =>
  `DELETE FROM p WHERE id = ${id}; INSERT INTO p (id) VALUES (${id})`;

describe('outside foreign_keys = OFF ... ON', () => {
  it.each(['migration', 'exec', 'tx.exec', 'tx.run'])('a DELETE cascades: %s', async (how) => {
    const sql = `${replace(1)}; PRAGMA foreign_keys = OFF; ${replace(2)};
      PRAGMA foreign_keys = ON; ${replace(3)}`;
    const migrations = [family('ON DELETE CASCADE'), ...(how === 'migration' ? [sql] : [])];
    const db = await newDatabase().start(1, { migrations });
    if (how === 'exec') await db.exec(sql);
    await db.transaction(async (tx) => {
      if (how === 'tx.exec') await tx.exec(sql);
      if (how === 'tx.run') for (const statement of sql.split(';')) await tx.run(statement);
    });
    expect(await db.all('SELECT p FROM c')).toEqual([{ p: 2 }]);
  });

  it.each([
    ['ON DELETE SET DEFAULT', replace(1)],
    ['ON UPDATE CASCADE', 'UPDATE p SET id = 9 WHERE id = 1; INSERT INTO p (id) VALUES (1)'],
    ['ON DELETE CASCADE', `UPDATE p SET up = id - 1 WHERE id > 1; ${replace(1)}, (2)`],
  ])('an action that cannot be performed fails the script: %s', async (action, sql) => {
    const db = await newDatabase().start(1, { migrations: [family(action)] });
    await db.exec('UPDATE p SET id = id; PRAGMA foreign_keys = OFF');
    await expect(db.exec(`${sql}; PRAGMA foreign_keys = OFF`)).rejects.toThrow('another script');
  });
});
