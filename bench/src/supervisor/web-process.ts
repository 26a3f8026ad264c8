// The supervised program. It listens on PORT, and answers every request with its pid.
import { createServer } from 'node:http';

const BODY = `pid ${process.pid}\n`;

const server = createServer((request, response) => {
  request.resume();
  response.end(BODY);
});
server.listen(Number(process.env['PORT']), '127.0.0.1', () => console.log('listening'));
process.once('SIGTERM', () => server.close());
