// A user's program for node-versions.test.ts: one replica that executes its standard input.
import { createRequire } from 'node:module';
import { createInterface } from 'node:readline';
import { openDatabase } from 'bellwether/sqlite';

const SCHEMA = `
  CREATE TABLE samples (
    id INTEGER PRIMARY KEY AUTOINCREMENT,
    value UNIQUE,
    token BLOB DEFAULT (randomblob(16)),
    made TEXT DEFAULT CURRENT_TIMESTAMP
  );
  CREATE TABLE audit (id REFERENCES samples, dice, day, json);
  CREATE VIRTUAL TABLE words USING fts5(text);
  CREATE TRIGGER audited AFTER INSERT ON samples BEGIN
    INSERT INTO audit VALUES (new.id, random(), julianday('now'), json_array(typeof(new.value)));
  END;`;

// The driver is also looked for in the working directory.
process.chdir(import.meta.dirname);
const db = await openDatabase({
  ...JSON.parse(process.argv[2]),
  migrations: [SCHEMA],
  transactions: { note: (tx, text) => tx.run('INSERT INTO words VALUES (?)', text + tx.timeMs) },
  onDivergence: (divergence) => console.log('diverged', divergence),
});
db.cluster.on('repair', (repair) => console.log('repair', repair));

const COMMANDS = {
  async write(n) {
    for (const value of [n, n + 0.1, 2n ** 60n + BigInt(n), `ü${n}`, Uint8Array.of(n)]) {
      await db.run('INSERT INTO samples (value) VALUES (?)', value);
    }
    await db.transaction('note', `word${n} `);
    return db.run('INSERT INTO samples (value) VALUES (?)', n).catch(({ code }) => code);
  },
  async dump() {
    const tables = ['samples', 'audit', 'words'].map((name) => db.all(`SELECT * FROM ${name}`));
    const text = (_key, value) => (typeof value === 'bigint' ? `${value}n` : value);
    return JSON.stringify(await Promise.all(tables), text);
  },
  index: () => db.cluster.appliedIndex,
};

const loaded = Object.keys(createRequire(import.meta.url).cache);
const usesAddon = loaded.some((file) => file.includes('better-sqlite3'));
console.log(`opened with ${usesAddon ? 'better-sqlite3' : 'node:sqlite'}`);
for await (const line of createInterface(process.stdin)) {
  const [n, command] = line.split(' ');
  console.log(`answer ${n}: ${await COMMANDS[command](Number(n))}`);
}
await db.close();
