import type { IncomingMessage, ServerResponse } from 'node:http';
import { Refusal } from '../../common/refusal.ts';

export const TEXT = 'text/plain;charset=utf-8';

export function sendJson(response: ServerResponse, status: number, body: object): void {
  send(response, status, 'application/json', `${JSON.stringify(body, undefined, 2)}\n`);
}

export function send(response: ServerResponse, status: number, type: string, text: string): void {
  response.writeHead(status, {
    'Content-Type': type,
    'Content-Length': Buffer.byteLength(text),
    'Cache-Control': 'no-store',
    'X-Content-Type-Options': 'nosniff',
  });
  response.end(text);
}

/**
 * Reads a body of type application/json. Other types are refused, because a form on any page can
 * send them without a preflight.
 *
 * @throws Refusal
 */
export async function jsonBody(request: IncomingMessage, bytesMax: number): Promise<unknown> {
  const type = request.headers['content-type'] ?? '';
  if (!/^application\/json\b/i.test(type)) throw new Refusal(415, 'send application/json');
  return await jsonIn(request, bytesMax);
}

/** Reads a body as JSON, whatever its type. The caller must rule out forms. @throws Refusal */
export async function jsonIn(request: IncomingMessage, bytesMax: number): Promise<unknown> {
  // Inside an application, its framework may have parsed the body already.
  if (request.readableEnded && 'body' in request) return request.body;
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > bytesMax) throw new Refusal(413, `the body is larger than ${bytesMax} bytes`);
    chunks.push(chunk);
  }
  try {
    return JSON.parse(Buffer.concat(chunks).toString('utf8')) as unknown;
  } catch {
    throw new Refusal(400, 'the body is not valid JSON');
  }
}
