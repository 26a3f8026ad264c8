import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { isClusterError } from 'bellwether';
import { execute, kindOf } from './commands.ts';
import { encodeReply, ProtocolError, RequestReader, RespError, type Reply } from './resp.ts';
import type { RequestContext } from './context.ts';

/** Pending requests per connection. Above this, the socket is paused. */
const PENDING_MAX = 1_000;

/**
 * Serves RESP. A connection's requests are answered in order. Consecutive writes go through the
 * cluster together, as do consecutive reads.
 */
export async function serve(context: RequestContext, port: number): Promise<void> {
  const server = createServer({ noDelay: true }, (socket) => new Connection(socket, context));
  server.listen(port, '127.0.0.1');
  await once(server, 'listening');
}

class Connection {
  readonly #socket: Socket;
  readonly #context: RequestContext;
  readonly #reader = new RequestReader();
  /** Resolves when the newest request is answered. */
  #last: Promise<void> = Promise.resolve();
  /** Resolves when the earlier requests of the other kind are answered. */
  #turn: Promise<void> = Promise.resolve();
  #kind: 'read' | 'write' = 'read';
  #pending = 0;

  constructor(socket: Socket, context: RequestContext) {
    this.#socket = socket;
    this.#context = context;
    socket.on('data', (bytes: Buffer) => this.#onData(bytes));
    socket.on('error', () => socket.destroy());
  }

  #onData(bytes: Buffer): void {
    try {
      for (const request of this.#reader.add(bytes)) this.#take(request);
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      this.#socket.end(encodeReply(new RespError(`ERR Protocol error: ${error.message}`)));
    }
  }

  #take(request: readonly Buffer[]): void {
    this.#pending += 1;
    if (this.#pending >= PENDING_MAX) this.#socket.pause();
    const kind = kindOf(request);
    if (kind !== this.#kind) this.#turn = this.#last;
    this.#kind = kind;
    const reply = this.#turn.then(() => execute(request, this.#context)).catch(errorReply);
    this.#last = this.#last.then(async () => this.#answer(await reply));
    if (String(request[0]).toUpperCase() === 'QUIT') {
      this.#last = this.#last.then(() => void this.#socket.end());
    }
  }

  #answer(reply: Reply): void {
    this.#pending -= 1;
    if (this.#pending < PENDING_MAX / 2) this.#socket.resume();
    if (!this.#socket.writable) return;
    // Replies from the same turn share one write.
    this.#socket.cork();
    this.#socket.write(encodeReply(reply));
    process.nextTick(() => this.#socket.uncork());
  }
}

/** Maps failures to Redis errors. TRYAGAIN means that nothing has happened. */
function errorReply(error: unknown): RespError {
  if (error instanceof RespError) return error;
  if (!isClusterError(error)) return new RespError(`ERR ${String(error)}`);
  if (error.code === 'COMMAND_REJECTED') return new RespError(error.message);
  return new RespError(`${error.indeterminate ? 'UNKNOWN' : 'TRYAGAIN'} ${error.message}`);
}
