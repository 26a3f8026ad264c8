import { once } from 'node:events';
import { Agent, type ClientRequest, type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';

const CLIENTS = 16;
const ANSWERS_BEFORE_STOP = 100;

/**
 * Stops an HTTP server while clients post to it over keep-alive connections, as a proxy does. One
 * more request sends its body only once the port has closed, and then leaves its connection idle.
 *
 * @param stop resolves when the server's process has ended
 * @returns the distinct statuses of all answers. It rejects if the slow request gets none.
 */
export async function stopUnderTraffic(
  url: string,
  stop: () => Promise<unknown>,
  body = '{}',
): Promise<number[]> {
  const [busy, idle] = [new Agent({ keepAlive: true }), new Agent({ keepAlive: true })];
  const headers = { 'content-type': 'application/json' };
  const statuses: number[] = [];
  let stopped: Promise<unknown> | undefined;
  const record = async (sent: ClientRequest): Promise<void> => {
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    await text(response);
    if (statuses.push(response.statusCode!) === ANSWERS_BEFORE_STOP) stopped = stop();
  };
  const postUntilRefused = async (): Promise<void> => {
    try {
      for (;;) await record(request(url, { method: 'POST', agent: busy, headers }).end(body));
    } catch (error) {
      // A request can also meet a connection that the server has just closed as idle.
      if (stopped === undefined) throw error;
    }
  };
  const slow = request(url, { method: 'POST', agent: idle, headers });
  slow.on('error', () => undefined).flushHeaders();
  try {
    const clients = Promise.all(Array.from({ length: CLIENTS }, postUntilRefused));
    await Promise.all([record(slow), clients.then(() => slow.end(body))]);
    await stopped;
    return [...new Set(statuses)];
  } finally {
    for (const agent of [busy, idle]) agent.destroy();
  }
}
