import { whenAborted } from '../../abort-listeners.ts';
import type { Client } from '../../client.ts';

/** Tasks that begin for each round trip to the server. */
const GROUP_SIZE = 8;

/** Admits tasks in groups, each when the server has answered the requests of the one before. */
class Pacer {
  readonly #client: Client;
  readonly #waiting = new Set<() => void>();
  #room = GROUP_SIZE;
  #isAdmitting = false;

  constructor(client: Client) {
    this.#client = client;
  }

  async wait(signal: AbortSignal | undefined): Promise<void> {
    if (signal?.aborted === true) return;
    if (this.#room > 0) return void this.#room--;
    await new Promise<void>((resolve) => {
      const admit = (): void => {
        this.#waiting.delete(admit);
        stopListening();
        resolve();
      };
      const stopListening = whenAborted(signal, admit);
      this.#waiting.add(admit);
      if (!this.#isAdmitting) void this.#admitAll();
    });
  }

  async #admitAll(): Promise<void> {
    const client = this.#client;
    this.#isAdmitting = true;
    while (this.#waiting.size > 0) {
      // Lets the previous group send its requests.
      await new Promise<void>((resolve) => client.runtime.defer(resolve));
      // Replies arrive in order. After a failure, the tasks meet the same error and handle it.
      if (client.pendingRequests >= GROUP_SIZE) await client.exists('/').catch(() => undefined);
      this.#room = GROUP_SIZE;
      for (const admit of this.#waiting) {
        admit();
        if (--this.#room === 0) break;
      }
    }
    this.#isAdmitting = false;
  }
}

const pacers = new WeakMap<Client, Pacer>();

/**
 * Precedes background requests that hundreds of objects may need at once, as after a reconnect.
 * Sent together, those would block the event loop and delay the requests that keep the session
 * alive. Resolves early if the signal aborts, and never rejects.
 */
export function untilAdmitted(client: Client, signal?: AbortSignal): Promise<void> {
  if (!pacers.has(client)) pacers.set(client, new Pacer(client));
  return pacers.get(client)!.wait(signal);
}
