// An ordinary web server with its data in ./data. It imports nothing from Bellwether.
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { Book, formatOf } from './book.ts';
import { readForm, Refusal } from './form.ts';
import { page } from './page.ts';

const PORT = Number(process.env['PORT'] ?? 3000);
// Only for display, so that a failover can be seen.
const REPLICA = process.env['BELLWETHER_REPLICA'];
const SERVER = REPLICA === undefined ? `process ${process.pid}` : `replica ${REPLICA}`;
const PICTURES = '/pictures/';
const TEXT = 'text/plain; charset=utf-8';

const book = new Book('data');

function send(response: ServerResponse, status: number, type: string, body: string | Buffer): void {
  response.writeHead(status, {
    'content-type': type,
    'content-security-policy': "default-src 'none'; img-src 'self'; style-src 'unsafe-inline'",
    'x-content-type-options': 'nosniff',
    'cache-control': 'no-store',
  });
  response.end(body);
}

async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const [path = ''] = request.url!.split('?');
  if (path === '/' && request.method === 'POST') {
    const { name, message, picture } = await readForm(request);
    await book.add(name, message, picture);
    return void response.writeHead(303, { location: '/' }).end();
  }
  if (path === '/') return send(response, 200, 'text/html', page(book.entries, SERVER));
  if (path === '/healthz') return send(response, 200, TEXT, 'ok\n');
  const picture = path.startsWith(PICTURES) && (await book.picture(path.slice(PICTURES.length)));
  if (!picture) throw new Refusal(404, 'There is no such page.');
  send(response, 200, `image/${formatOf(picture)}`, picture);
}

const server = createServer((request, response) => {
  answer(request, response).catch((error: unknown) => {
    if (error instanceof Refusal) return send(response, error.status, TEXT, `${error.message}\n`);
    console.error(error);
    send(response, 500, TEXT, 'The request has failed.\n');
  });
});
server.listen(PORT, '127.0.0.1', () => {
  console.log(`guestbook: ${SERVER} serves ${book.entries.length} entries`);
});
