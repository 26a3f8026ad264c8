import type { Duplex } from 'node:stream';
import { FORWARD_LIMITS } from '../limits.ts';

interface Use {
  isExpired: boolean;
  /** The client whose request it has carried last. */
  client: Duplex | undefined;
}

/**
 * Decides how long a connection to the program is kept for further requests. A program that serves
 * only one or a few connections at a time accepts no other while it waits on an idle one. So each
 * is closed when its client would have closed it, and is not reused for long.
 */
export class IdleConnections {
  readonly #uses = new WeakMap<Duplex, Use>();
  readonly #idleByClient = new WeakMap<Duplex, Set<Duplex>>();

  /** The connection gets a request of this client. */
  onUsed(connection: Duplex, client: Duplex): void {
    const use = this.#uses.get(connection) ?? this.#watch(connection);
    this.#remove(connection, use);
    use.client = client;
  }

  /** Call it when a connection has become idle. Returns false if it must be closed. */
  keep(connection: Duplex): boolean {
    const { isExpired, client } = this.#uses.get(connection) ?? {};
    if (isExpired || client === undefined || client.destroyed) return false;
    if (!this.#idleByClient.has(client)) {
      this.#idleByClient.set(client, new Set());
      client.once('close', () => this.closeThoseOf(client));
    }
    this.#idleByClient.get(client)!.add(connection);
    return true;
  }

  closeThoseOf(client: Duplex): void {
    for (const connection of this.#idleByClient.get(client) ?? []) connection.destroy();
  }

  #watch(connection: Duplex): Use {
    const use: Use = { isExpired: false, client: undefined };
    const timer = setTimeout(() => {
      use.isExpired = true;
      if (this.#remove(connection, use)) connection.destroy();
    }, FORWARD_LIMITS.reuseMs).unref();
    connection.once('close', () => {
      clearTimeout(timer);
      this.#remove(connection, use);
    });
    this.#uses.set(connection, use);
    return use;
  }

  /** Returns true if it was idle. */
  #remove(connection: Duplex, { client }: Use): boolean {
    return client !== undefined && this.#idleByClient.get(client)?.delete(connection) === true;
  }
}
