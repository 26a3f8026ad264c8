// Keeps files in files/REPLICA, next to the journal: PUT writes one, DELETE removes it, and GET reads it.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';

const { PORT, JOURNAL, BELLWETHER_REPLICA: replica } = process.env;

async function answer(request) {
  if (request.url === '/') return JSON.stringify({ replica, pid: process.pid });
  const path = join(dirname(JOURNAL), 'files', replica, decodeURIComponent(request.url));
  if (request.method === 'GET') return readFileSync(path);
  if (request.method === 'DELETE') return rmSync(path, { recursive: true });
  mkdirSync(dirname(path), { recursive: true });
  return writeFileSync(path, await buffer(request));
}

createServer((request, response) => {
  answer(request).then(
    (body) => response.end(body),
    (error) => response.writeHead(404).end(error.code),
  );
}).listen(Number(PORT), '127.0.0.1');
