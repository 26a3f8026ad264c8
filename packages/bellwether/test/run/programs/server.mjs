// An ordinary server, which knows nothing of its supervisor. Its routes provoke what tests need.
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { appendFileSync, existsSync } from 'node:fs';
import { createServer } from 'node:http';
import { createServer as createTcpServer } from 'node:net';

const { PORT, TCP_PORT, PROXY_PORT, JOURNAL, BROKEN_IF, BELLWETHER_REPLICA } = process.env;
if (BROKEN_IF && existsSync(BROKEN_IF)) process.exit(5);

const self = {
  replica: BELLWETHER_REPLICA,
  token: Number(process.env.BELLWETHER_FENCING_TOKEN),
  pid: process.pid,
};
const CHUNK = Buffer.alloc(64 * 1024, 'x');
const held = [];
const sessions = [];
let isHealthy = true;
let written = 0;
let streams = 0;

const routes = {
  '/healthz': (_request, response) => response.writeHead(isHealthy ? 200 : 500).end(),
  '/sicken': (_request, response) => response.end(String((isHealthy = false))),
  '/environment': (_request, response) => response.end(JSON.stringify(process.env)),
  '/headers': (request, response) => response.end(JSON.stringify(request.headers)),
  '/trailers': (request, response) =>
    request.resume().on('end', () => {
      response.end(JSON.stringify({ ...request.trailers, announced: request.headers.trailer }));
    }),
  '/crash': () => process.exit(3),
  '/close': (_request, response) => response.writeHead(200, { Connection: 'close' }).end('bye'),
  '/cookies': (_request, response) =>
    response.writeHead(201, 'Made', ['Set-Cookie', 'a=1', 'Set-Cookie', 'b=2']).end(),
  '/name': (request) => {
    const field = `Content-Disposition: ${request.headers['content-disposition']}`;
    const length = request.url.endsWith('?length') ? 'Content-Length: 2\r\n' : '';
    request.socket.end(
      `HTTP/1.1 200 OK\r\nConnection: close\r\n${length}${field}\r\n\r\nok`,
      'latin1',
    );
  },
  '/sloppy': ({ socket }) =>
    socket.end(
      'HTTP/1.1 200 OK\nConnection: close\nContent-Length: 9\nTransfer-Encoding: chunked\n\n2\r\nok\r\n0\r\n\r\n',
    ),
  // Answers with the text of its query, and then resets the connection if that ends in "reset".
  '/raw': ({ url, socket }) => {
    const text = decodeURIComponent(url.slice('/raw?'.length));
    if (!text.endsWith('reset')) return socket.end(text);
    socket.write(text);
    held.push({ end: () => socket.resetAndDestroy() });
  },
  '/hints': (_request, response) => {
    response.writeEarlyHints({ link: '</a.css>; rel=preload' }, () => response.end());
  },
  '/connection': ({ socket }, response) =>
    response.end(`${(socket.requests = (socket.requests ?? 0) + 1)}`),
  // The kernel resets the connection, because the body has not been read.
  '/slam': ({ socket }) =>
    socket
      .pause()
      .write('HTTP/1.1 413 No\r\nConnection: close\r\nContent-Length: 0\r\n\r\n', () =>
        socket.destroy(),
      ),
  '/hang': () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0),
  '/truncated': (request, response) => response.write('part', () => request.socket.destroy()),
  '/refuse': (_request, response) => response.writeHead(413, { Connection: 'close' }).end('large'),
  '/streams': (_request, response) => response.end(`${streams}`),
  '/events': (_request, response) => {
    streams += 1;
    response.on('close', () => (streams -= 1));
    response.writeHead(200, { 'Content-Type': 'text/event-stream' }).write('data: first\n\n');
  },
  // The oldest is answered on SIGUSR2, and any other by a successor.
  '/hold': (request, response) => {
    if (request.url.endsWith(`=${self.token}`)) held.push(response);
    else response.end(JSON.stringify(self));
    console.log(`holding ${held.length}`);
  },
  '/digest': async (request, response) => {
    const hash = createHash('sha256');
    for await (const chunk of request) hash.update(chunk);
    response.end(hash.digest('hex'));
  },
  '/flood': (_request, response) => {
    const write = () => {
      do written += CHUNK.length;
      while (response.write(CHUNK));
    };
    response.on('drain', write);
    write();
  },
  '/written': (_request, response) => response.end(`${written}`),
  // Answers with the process group of that many busy workers.
  '/spin': ({ url }, response) => {
    const script = `for i in $(seq ${url.split('?')[1]}); do (read go <&3; while :; do :; done) & done; echo $$; wait`;
    const shell = spawn('sh', ['-c', script], {
      detached: true,
      stdio: ['ignore', 'pipe', 'ignore', 'pipe'],
    });
    shell.stdout.once('data', (pid) => response.end(pid, () => shell.stdio[3].end()));
  },
  // The child leaves the session, its parent and the environment, and ignores SIGTERM.
  '/daemon': (_request, response) => {
    const script = `(trap '' TERM; exec env -i setsid sleep 1000 >/dev/null) & echo $!`;
    const stdio = Array.from({ length: 20 }, (_, at) => (at === 19 ? 19 : 'ignore'));
    spawn('sh', ['-c', script], { stdio: stdio.with(1, 'pipe') }).stdout.pipe(response);
  },
};

const server = createServer({ httpValidation: 'relaxed' }, (request, response) => {
  if (JOURNAL && request.url !== '/healthz')
    appendFileSync(JOURNAL, `${request.method} ${request.url}\n`);
  const route = routes[request.url.replace(/\?.*/, '')];
  if (route) route(request, response);
  else request.resume().on('end', () => response.end(JSON.stringify(self)));
}).listen(PORT);

server.on('checkExpectation', (request, response) => server.emit('request', request, response));
server.on('checkContinue', (request, response) => {
  if (!request.url.endsWith('?unasked')) response.writeContinue();
  server.emit('request', request, response);
});

server.on('upgrade', (request, socket) => {
  socket.on('error', () => {});
  if (request.url === '/declined')
    return socket.end('HTTP/1.1 403 No\r\nContent-Length: 2\r\n\r\nno');
  socket.write('HTTP/1.1 101 Switching\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\nhello');
  socket.pipe(socket);
});

// Both speak first, and echo until the client's end.
for (const port of [TCP_PORT, PROXY_PORT].filter(Boolean)) {
  createTcpServer({ allowHalfOpen: true }, (socket) => {
    socket.on('error', () => {}).write('hello ');
    socket.pipe(socket);
    if (process.env.AWAITS_TCP_CLIENTS) sessions.push(once(socket, 'close'));
  })
    .listen(port)
    .unref();
}

process.on('SIGHUP', () => console.log('the server got SIGHUP'));
process.on('SIGUSR2', () => held.shift().end(JSON.stringify(self)));
const { STOP_CODE = 0, STOP_MS = 0 } = process.env;
const exit = () => setTimeout(() => process.exit(Number(STOP_CODE)), Number(STOP_MS));
process.on('SIGTERM', () => console.log('the server got SIGTERM'));
process.on('SIGTERM', () => server.close(() => void Promise.allSettled(sessions).then(exit)));
