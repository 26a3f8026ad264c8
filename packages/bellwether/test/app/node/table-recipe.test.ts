import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { openDatabase } from '@bellwether/sqlite';
import { findFreePortBlock } from '@bellwether/testbed';
import { expect, it } from 'vitest';
import { ROOT } from '../../docs/blocks.ts';
import { scratchDirectory } from '../../support/scratch.ts';
import { start } from './shop.ts';

const PAGE = readFileSync(join(ROOT, 'docs/operating/sqlite.md'), 'utf8');
const commandsUnder = (heading: string): string =>
  /```sh\n(.*?)\n```/s.exec(PAGE.slice(PAGE.indexOf(`### ${heading}`)))![1]!;

const SHOP = `
  CREATE TABLE orders (id INTEGER PRIMARY KEY, code, total, status, edits DEFAULT 0);
  CREATE UNIQUE INDEX by_code ON orders (code);
  CREATE TABLE lines (parent REFERENCES orders ON DELETE CASCADE);
  CREATE TABLE revenue AS SELECT 0 AS sum;
  CREATE TRIGGER added AFTER INSERT ON orders BEGIN UPDATE revenue SET sum = sum + new.total; END;
  CREATE TRIGGER gone AFTER DELETE ON orders BEGIN UPDATE revenue SET sum = sum - old.total; END;
  CREATE TRIGGER edited AFTER UPDATE OF total ON orders BEGIN
    UPDATE revenue SET sum = sum + new.total - old.total;
    UPDATE orders SET edits = edits + 1 WHERE id = new.id;
  END;
  INSERT INTO orders (code, total) VALUES ('a', 10), ('b', 20), ('c', 30);
  INSERT INTO lines SELECT id FROM orders`;

it('puts a table back after an UPDATE without WHERE, as the manual prints it', async () => {
  const [cwd, port] = [scratchDirectory(), await findFreePortBlock(2)];
  const [discovery, secret] = [`127.0.0.1:${port}`, 'the secret of this test of the manual'];
  const dataDir = join(cwd, 'data');
  const app = await start({
    dataDir,
    discovery: [discovery],
    secret,
    port,
    expectedReplicas: 1,
  });
  const db = await openDatabase({ app, name: 'shop', migrations: [SHOP] });
  const env = {
    PATH: process.env['PATH'],
    NODE: process.execPath,
    MAIN: join(ROOT, 'packages/bellwether/dist/cli/main.js'),
    BELLWETHER_DISCOVERY: discovery,
    BELLWETHER_SECRET: secret,
  };
  const shell = async (commands: string): Promise<string> => {
    const script = `bellwether() { "$NODE" "$MAIN" "$@"; }\n${commands}`;
    return (await promisify(execFile)('sh', ['-ec', script], { cwd, env })).stdout;
  };
  const read = async (sql: string) => (await db.execute({ sql })).rows.map(String);
  const schema = await read('SELECT sql FROM sqlite_schema ORDER BY name');
  await db.run('UPDATE orders SET total = 0');
  await db.exec(`INSERT INTO orders (code, total) VALUES ('d', 40); INSERT INTO lines VALUES (4);
    DELETE FROM orders WHERE id = 2`);

  const find = commandsUnder('Find the statement').replace('drop table', 'set total = 0');
  const { writes } = JSON.parse(await shell(`${find} --json`)) as { writes: { index: number }[] };
  const [backup] = commandsUnder('Get the earlier database').split('\n');
  await shell(backup!.replace(/\d+$/, String(writes[0]!.index)));
  const restore = commandsUnder('Put a table back');
  expect(await shell(restore)).toBe('restored orders: 2 updated, 1 inserted\n');

  const orders = ['1,a,10,,0', '2,b,20,,0', '3,c,30,,0', '4,d,40,,0'];
  expect(await read('SELECT * FROM orders')).toEqual(orders);
  expect(await read('SELECT * FROM lines')).toEqual(['1', '3', '4']);
  expect(await read('SELECT * FROM revenue')).toEqual(['100']);
  expect(await read('SELECT sql FROM sqlite_schema ORDER BY name')).toEqual(schema);

  const [afterUpdate, afterDelete] = PAGE.match(/(?<=\| `)--only [^`]+/g)!;
  await shell(`${restore.replace('orders', 'lines')} ${afterDelete}`);
  expect(await read('SELECT * FROM lines')).toEqual(['1', '2', '3', '4']);
  await db.exec('DELETE FROM orders WHERE id > 1; UPDATE orders SET total = 0, code = upper(code)');
  await shell(`${restore} ${afterUpdate}`);
  expect(await read('SELECT code, total FROM orders')).toEqual(['A,10']);
}, 90_000);
