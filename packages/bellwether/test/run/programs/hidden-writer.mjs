// Keeps a number in files/REPLICA/data/number, next to the journal, without causing an event: POST
// raises it, and GET reads it. WRITES chooses the way. POST /database opens outside.db, which is there too.
import { execFileSync } from 'node:child_process';
import { constants, fstatSync, ftruncateSync, openSync, readSync, writeSync } from 'node:fs';
import { createServer } from 'node:http';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { declareCall } from '../../../../folder/src/linux/libc.ts';
import { Aio, Mapping } from '../../../../folder/test/ways-to-write.ts';

const { PORT, JOURNAL, WRITES, HELPER, BELLWETHER_REPLICA: replica } = process.env;
const [SIZE, PR_SET_DUMPABLE] = [65_536, 4];
const path = join(dirname(JOURNAL), 'files', replica, 'data', 'number');
const file = openSync(path, constants.O_RDWR | constants.O_CREAT);
if (fstatSync(file).size === 0) ftruncateSync(file, SIZE);

const databases = [];
const openDatabase = () => {
  databases.push(new DatabaseSync(join(dirname(JOURNAL), 'outside.db')));
  databases.at(-1).exec('CREATE TABLE IF NOT EXISTS t (v)');
};
if (process.env.OPENS_AT_START) openDatabase();
// As after a change of its user, /proc then shows it only to root.
if (WRITES === 'hidden') declareCall('prctl', 'i32', 'u64')(PR_SET_DUMPABLE, 0n);

function writer() {
  if (WRITES !== 'aio') {
    const mapping = new Mapping(file, SIZE);
    return { way: 'mapping', write: (bytes) => mapping.write(bytes, 0) };
  }
  try {
    const aio = new Aio();
    return { way: 'aio', write: (bytes) => aio.write(file, bytes, 0) };
  } catch {
    return { way: 'pwrite', write: (bytes) => writeSync(file, bytes, 0, bytes.length, 0) };
  }
}
const { way, write } = writer();

createServer(({ method, url }, response) => {
  const bytes = Buffer.alloc(4);
  readSync(file, bytes, 0, 4, 0);
  if (url === '/database') openDatabase();
  else if (method === 'POST') {
    bytes.writeUInt32LE(bytes.readUInt32LE() + 1);
    write(bytes);
  }
  const user = url === '/helper' ? Number(execFileSync(HELPER, ['-u'])) : undefined;
  response.end(
    JSON.stringify({ replica, pid: process.pid, way, user, number: bytes.readUInt32LE() }),
  );
}).listen(Number(PORT), '127.0.0.1');
