import type { IncomingMessage } from 'node:http';
import { Refusal } from '../../common/refusal.ts';

/**
 * What somebody sends, as JSON. Only that type is taken: a form of any page could send the others without asking.
 *
 * @throws Refusal for what is none, or too long
 */
export async function jsonBody(request: IncomingMessage, bytesMax: number): Promise<unknown> {
  const type = request.headers['content-type'] ?? '';
  if (!/^application\/json\b/i.test(type)) throw new Refusal(415, 'send application/json');
  return await jsonIn(request, bytesMax);
}

/** The same of whatever type, where something else shows that no form has sent it. */
export async function jsonIn(request: IncomingMessage, bytesMax: number): Promise<unknown> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > bytesMax) throw new Refusal(413, `that is more than ${bytesMax} bytes`);
    chunks.push(chunk);
  }
  try {
    return JSON.parse(Buffer.concat(chunks).toString('utf8')) as unknown;
  } catch {
    throw new Refusal(400, 'that is no JSON');
  }
}
