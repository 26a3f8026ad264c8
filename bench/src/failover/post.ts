import { type Agent, request } from 'node:http';
import { ANSWER_TIMEOUT_MS } from '../limits.ts';

/** Sends JSON to the server at host:port, and parses its answer. */
export function post(host: string, path: string, body: object, agent?: Agent): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const options = { method: 'POST', timeout: ANSWER_TIMEOUT_MS, ...(agent && { agent }) };
    const asked = request(`http://${host}${path}`, options, (response) => {
      const chunks: Buffer[] = [];
      response.on('data', (chunk: Buffer) => chunks.push(chunk));
      response.on('error', reject);
      response.on('end', () => {
        const text = Buffer.concat(chunks).toString();
        if (response.statusCode !== 200) return reject(new Error(`${response.statusCode} ${text}`));
        resolve(JSON.parse(text));
      });
    });
    asked.on('timeout', () => asked.destroy(new Error('no answer')));
    asked.on('error', reject);
    asked.end(JSON.stringify(body));
  });
}
