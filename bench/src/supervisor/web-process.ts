// The supervised program. It listens on PORT, and answers every request with its pid.
// Its argument is the time in ms that it takes to start.
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';

const BODY = `pid ${process.pid}\n`;

const server = createServer((request, response) => {
  request.resume();
  response.end(BODY);
});
if (process.argv[2] !== undefined) await sleep(Number(process.argv[2]));
server.listen(Number(process.env['PORT']), '127.0.0.1', () => console.log('listening'));
process.once('SIGTERM', () => server.close());
