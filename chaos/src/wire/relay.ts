import { createServer, type Server, type Socket } from 'node:net';
import type { ClientRecorder } from './client-recorder.ts';
import { dial, type Target } from './target.ts';

/**
 * A recording proxy between a third-party client and the servers, with one loopback port per
 * server. It closes a connection after `silentMsMax` without data, as ZooKeeper's own clients do
 * but some others do not.
 */
export class Relay {
  readonly #recorder: ClientRecorder;
  readonly #silentMsMax: number;
  readonly #servers: Server[] = [];
  readonly #sockets = new Set<Socket>();

  constructor(recorder: ClientRecorder, silentMsMax: number) {
    this.#recorder = recorder;
    this.#silentMsMax = silentMsMax;
  }

  /** @returns the host:port to use for each server */
  listen(targets: readonly Target[]): Promise<readonly string[]> {
    return Promise.all(targets.map((target) => this.#listenFor(target)));
  }

  /** Closes all listeners and connections. */
  close(): void {
    for (const server of this.#servers) server.close();
    for (const socket of this.#sockets) socket.destroy();
    this.#recorder.end();
  }

  #listenFor(target: Target): Promise<string> {
    const server = createServer((client) => this.#onClient(client, target));
    this.#servers.push(server);
    return new Promise((resolve, reject) => {
      server.once('error', reject);
      server.listen({ host: '127.0.0.1', port: 0 }, () => {
        const address = server.address();
        const port = typeof address === 'object' ? address?.port : 0;
        resolve(`127.0.0.1:${port}`);
      });
    });
  }

  #onClient(client: Socket, target: Target): void {
    const recorded = this.#recorder.connect();
    const server = dial(target);
    client.setNoDelay(true);
    const end = (): void => {
      recorded.onClosed();
      client.destroy();
      server.destroy();
    };
    let heardMs = performance.now();
    client.on('data', (bytes: Buffer) => {
      recorded.onSent(bytes);
      server.write(bytes);
    });
    server.on('data', (bytes: Buffer) => {
      heardMs = performance.now();
      recorded.onReceived(bytes);
      client.write(bytes);
    });
    const timer = setInterval(() => {
      if (performance.now() - heardMs > this.#silentMsMax) end();
    }, this.#silentMsMax / 4);
    for (const socket of [client, server]) {
      this.#sockets.add(socket);
      socket.on('error', () => undefined);
      socket.on('close', () => {
        this.#sockets.delete(socket);
        clearInterval(timer);
        end();
      });
    }
  }
}
