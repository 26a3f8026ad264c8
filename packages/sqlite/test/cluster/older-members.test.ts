import { expect, it } from 'vitest';
import { databaseCodec, requiredVersion } from '../../src/machine/commands.ts';
import { DatabaseMachine } from '../../src/machine/database-machine.ts';
import { PATIENT, useHosts } from '../node/support.ts';

const newDatabase = useHosts(3);

const TABLES = 'CREATE TABLE t (a); CREATE TABLE u (a); INSERT INTO u VALUES (9)';

it.each([1, 2])(
  'logs only the counters that a member of version %i knows',
  { timeout: 30_000 },
  async (version) => {
    const { start, startMachine } = newDatabase();
    const older = Object.assign(new DatabaseMachine({}), { version });
    const [db, , member] = await Promise.all([start(1), start(2), startMachine(3, older)]);
    await member.propose({ kind: 'announce', names: [], forget: [] });
    await db.exec(TABLES);
    await expect.poll(() => db.cluster.lowestVersion, PATIENT).toBe(version);
    await db.run('INSERT INTO t (rowid) VALUES (7)');
    const update = 'UPDATE u SET a = last_insert_rowid() + 0 * changes() RETURNING a';
    expect(await db.get(update)).toEqual({ a: 7 });
    if (version > 1) expect(await db.transaction((tx) => tx.get(update))).toEqual({ a: 7 });
    expect(await member.read(({ reader }) => reader.get('SELECT a FROM u'))).toEqual({ a: 7 });
    await member.stop();
  },
);

it.each([1, 3, 4])(
  'binds a number as REAL beside a member of version %i',
  { timeout: 30_000 },
  async (version) => {
    const { start, startMachine } = newDatabase();
    const older = Object.assign(new DatabaseMachine({}), { version });
    const [db, , member] = await Promise.all([start(1), start(2), startMachine(3, older)]);
    await member.propose({ kind: 'announce', names: [], forget: [] });
    await db.exec(TABLES);
    await expect.poll(() => db.cluster.lowestVersion, PATIENT).toBe(version);
    const insert =
      "INSERT INTO t VALUES ((1999 / :n) || :text || :n || ' ' || :big) RETURNING :n / 8";
    const params = { n: 100, text: '\0', big: 7n };
    expect(await db.get(insert, params)).toEqual({ ':n / 8': 12.5 });
    if (version > 1) await db.transaction((tx) => tx.run(insert, params));
    const rows = await member.read(({ reader }) => reader.all('SELECT DISTINCT a FROM t'));
    expect(rows).toEqual([{ a: '19.99\x00100.0 7' }]);
    await member.stop();
  },
);

it.each([
  [1, '', '1 0'],
  [2, "PRAGMA bellwether_counters = '5 2';", '5 0'],
  [3, "PRAGMA bellwether_counters = '5 2 kept';", '5 2'],
])(
  'applies an entry of version %i as that version does',
  { timeout: 30_000 },
  async (version, pragma, a) => {
    const { start, startMachine } = newDatabase();
    const [db, , member] = await Promise.all([
      start(1),
      start(2),
      startMachine(3, new DatabaseMachine({})),
    ]);
    await db.exec(TABLES);
    const sql = `${pragma} UPDATE u SET a = last_insert_rowid() || ' ' || changes()`;
    const command = { kind: 'script', seed: new Uint8Array(16), sql } as const;
    expect(requiredVersion(databaseCodec.decode(databaseCodec.encode(command)))).toBe(version);
    await member.propose(command);
    expect(await db.get('SELECT a FROM u')).toEqual({ a });
    await member.stop();
  },
);
