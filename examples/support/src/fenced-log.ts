import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';

/** One write to the log. */
export interface FencedLine {
  readonly resource: string;
  readonly token: number;
  readonly line: string;
}

/** An external resource that is changed by the leader, or by the owner of a shard. */
export interface FencedLog {
  readonly url: string;
  /** The accepted writes, in order. */
  readonly lines: readonly FencedLine[];
  /** The writes that were refused because a higher token had been seen. */
  readonly refused: readonly FencedLine[];
  /** Resolves once `holds` is true; checked after every write. */
  until(holds: () => boolean): Promise<void>;
  stop(): void;
}

/**
 * A log that refuses (409) a write whose fencing token is lower than the highest seen for its
 * resource. That is all that a resource needs to be safe from deposed leaders.
 *
 * `POST /` with `{ resource, token, line }`
 */
export async function fencedLog(onLine?: (line: FencedLine) => void): Promise<FencedLog> {
  const highest = new Map<string, number>();
  const lines: FencedLine[] = [];
  const refused: FencedLine[] = [];
  const waiting: { readonly holds: () => boolean; readonly resolve: () => void }[] = [];
  const take = (line: FencedLine): number => {
    if (line.token < (highest.get(line.resource) ?? 0)) {
      refused.push(line);
      return 409;
    }
    highest.set(line.resource, line.token);
    lines.push(line);
    onLine?.(line);
    return 204;
  };
  const serve = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    response.writeHead(take(JSON.parse(await bodyOf(request)) as FencedLine)).end();
    for (const waiter of waiting.splice(0)) {
      if (waiter.holds()) waiter.resolve();
      else waiting.push(waiter);
    }
  };
  const server = createServer((request, response) => void serve(request, response));
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  return {
    url: `http://127.0.0.1:${port}/`,
    lines,
    refused,
    until: (holds) =>
      holds() ? Promise.resolve() : new Promise((resolve) => waiting.push({ holds, resolve })),
    stop: () => {
      server.close();
      server.closeAllConnections();
    },
  };
}

async function bodyOf(request: IncomingMessage): Promise<string> {
  let body = '';
  for await (const chunk of request.setEncoding('utf8')) body += String(chunk);
  return body;
}
