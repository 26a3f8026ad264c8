// Tells each client how it sees that client: over HTTP on $PORT, and over TCP on the next two ports.
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { createServer } from 'node:net';

const { HOST, PORT } = process.env;

// The client closes first, so that the supervisor's side of the connection stays in TIME_WAIT.
function onConnection(socket) {
  socket.on('error', () => undefined).write(`${socket.remoteAddress}\n`);
  socket.resume();
}

for (const port of [Number(PORT) + 1, Number(PORT) + 2])
  await once(createServer(onConnection).listen(port, HOST), 'listening');
createHttpServer(({ socket, headers }, response) => {
  response.end(JSON.stringify({ ...headers, peer: socket.remoteAddress }));
}).listen(Number(PORT), HOST);
