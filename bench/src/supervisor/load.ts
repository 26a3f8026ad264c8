import { connect } from 'node:net';
import { runToEnd } from '@bellwether/testbed';
import { LatencyHistogram } from '../histogram.ts';
import { READY_TIMEOUT_MS } from '../limits.ts';
import { HOST } from './trio.ts';

export const CONNECTIONS = 64;
const REQUESTS = {
  GET: Buffer.from(`GET / HTTP/1.1\r\nHost: ${HOST}\r\n\r\n`),
  POST: Buffer.from(`POST / HTTP/1.1\r\nHost: ${HOST}\r\nContent-Length: 2\r\n\r\n{}`),
};
const HEAD_END = '\r\n\r\n';

/**
 * Sends one request at a time on a bare socket, and at least one. wrk is not used for this, since
 * it adds the requests that a pause has prevented to its percentiles.
 *
 * @param idleMs the time from an answer to the next request
 */
export function timeRequests(
  port: number,
  method: keyof typeof REQUESTS,
  durationMs: number,
  idleMs = 0,
): Promise<LatencyHistogram> {
  const latencies = new LatencyHistogram();
  const endMs = performance.now() + durationMs;
  const socket = connect({ host: HOST, port, noDelay: true }).setEncoding('latin1');
  let sentMs = 0;
  let answer = '';
  const send = (): void => {
    answer = '';
    sentMs = performance.now();
    socket.write(REQUESTS[method]);
  };
  return new Promise<LatencyHistogram>((resolve, reject) => {
    const fail = (why: string): void => reject(new Error(`a request to port ${port} ${why}`));
    socket.setTimeout(READY_TIMEOUT_MS, () => fail('got no answer'));
    socket.on('connect', send).on('error', reject);
    socket.on('close', () => fail('lost its connection'));
    socket.on('data', (text: string) => {
      const nowMs = performance.now();
      answer += text;
      // The body is one line.
      if (!answer.includes(HEAD_END) || answer.endsWith(HEAD_END) || !answer.endsWith('\n')) return;
      if (!answer.startsWith('HTTP/1.1 200 ')) return fail(`failed: ${answer}`);
      latencies.record((nowMs - sentMs) * 1000);
      if (nowMs >= endMs) resolve(latencies);
      else if (idleMs > 0) setTimeout(send, idleMs);
      else send();
    });
  }).finally(() => socket.destroy());
}

/** Requests per second on `CONNECTIONS` connections. Throws if any has failed. */
export async function measureRate(port: number, seconds: number): Promise<number> {
  const flags = ['-t1', `-c${CONNECTIONS}`, `-d${seconds}s`, '--timeout', '30s'];
  const { output } = await runToEnd(['wrk', ...flags, `http://${HOST}:${port}/`]);
  const rate = Number(/^Requests\/sec:\s+([\d.]+)/m.exec(output)?.[1]);
  if (rate > 0 && !/Socket errors|Non-2xx/.test(output)) return rate;
  throw new Error(`requests of wrk have failed:\n${output}`);
}
