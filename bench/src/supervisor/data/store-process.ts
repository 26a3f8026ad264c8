// The supervised program, whose argument is its folder. It listens on PORT, and answers with its pid.
// POST makes one small write to the database or log, if there is one. PUT stores a file, and DELETE
// removes it.
import { randomInt } from 'node:crypto';
import { createWriteStream, existsSync, openSync, writeSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { pipeline } from 'node:stream/promises';
import { DATABASE, LOG } from './contents.ts';

const BODY = `pid ${process.pid}\n`;
const LINE = `${'x'.repeat(99)}\n`;
const inFolder = (name: string): string => join(process.argv[2]!, name);

function openDatabase(): () => void {
  const database = new DatabaseSync(inFolder(DATABASE));
  database.exec('PRAGMA synchronous = FULL');
  const [last] = database.prepare('SELECT max(id) AS id FROM items').all() as [{ id: number }];
  // An update, so that the file keeps its size.
  const update = database.prepare('UPDATE items SET version = version + 1 WHERE id = ?');
  return () => void update.run(1 + randomInt(last.id));
}

function openStore(): () => void {
  if (existsSync(inFolder(DATABASE))) return openDatabase();
  if (!existsSync(inFolder(LOG))) return () => {};
  const log = openSync(inFolder(LOG), 'a');
  return () => void writeSync(log, LINE);
}

const write = openStore();
const server = createServer((request, response) => {
  const answer = (): void => void response.end(BODY);
  const upload = inFolder('upload');
  if (request.method === 'PUT')
    return void pipeline(request, createWriteStream(upload)).then(answer);
  request.resume();
  if (request.method === 'DELETE') return void rm(upload).then(answer);
  if (request.method === 'POST') write();
  answer();
});
server.requestTimeout = 0;
server.listen(Number(process.env['PORT']), '127.0.0.1', () => console.log('listening'));
process.once('SIGTERM', () => server.close());
