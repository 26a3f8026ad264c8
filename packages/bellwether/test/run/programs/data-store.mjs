// file-store.mjs, with what tests of its folder need. It notes each start in the journal, writes a
// file on SIGTERM, and stores each piece of TCP input before it answers. The file release-REPLICA,
// next to the journal, can make it migrate, fail after that, or listen on another address.
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { dirname, join } from 'node:path';

const { TCP_PORT, JOURNAL, BELLWETHER_REPLICA: replica } = process.env;
const folder = join(dirname(JOURNAL), 'files', replica, 'data');
const file = join(dirname(JOURNAL), `release-${replica}`);
const release = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : {};

appendFileSync(JOURNAL, `start ${replica}\n`);
if (release.schema) writeFileSync(join(folder, 'schema'), release.schema);
// It lives long enough for a replication in the background, which must not happen.
if (release.fails) await new Promise(() => setTimeout(() => process.exit(5), 500));

process.on('SIGTERM', () => {
  try {
    writeFileSync(join(folder, 'farewell'), `${replica} ${process.pid}`);
  } finally {
    process.exit(0);
  }
});

createServer((socket) => {
  socket.on('error', () => {});
  socket.on('data', (chunk) => {
    const text = chunk.toString();
    writeFileSync(join(folder, 'tcp'), text);
    socket.write(`stored ${text}`, () => appendFileSync(JOURNAL, `answered ${text}\n`));
  });
}).listen(Number(TCP_PORT), release.host ?? '127.0.0.1');

await import('./file-store.mjs');
