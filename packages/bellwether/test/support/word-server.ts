import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { onTestFinished } from 'vitest';
import type { Server } from '../../src/remote/ask-word.ts';

/** A local server that answers four-letter words with `say`; undefined means no answer. */
export async function serverThat(
  say: (word: string) => string | undefined,
  { host, port }: Server = { host: '127.0.0.1', port: 0 },
): Promise<Server> {
  const server = createServer((socket: Socket) => {
    socket.on('error', () => undefined);
    socket.once('data', (word) => {
      const answer = say(String(word));
      if (answer !== undefined) socket.end(answer);
    });
    onTestFinished(() => void socket.destroy());
  });
  onTestFinished(() => void server.close());
  server.listen(port, host);
  await once(server, 'listening');
  return { host, port: (server.address() as AddressInfo).port };
}

/** The output of `srvr`. */
export function summaryOf(mode: string, zxid: number, version = '3.9.0-bellwether-0.1.0'): string {
  const lines = [`Zookeeper version: ${version}`, `Zxid: 0x${zxid.toString(16)}`, `Mode: ${mode}`];
  return `${lines.join('\n')}\n`;
}
