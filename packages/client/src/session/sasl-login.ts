import { isClientError } from '../errors.ts';
import type { SaslCredential } from '../options.ts';
import type { Connection } from './connection.ts';
import { RequestQueue, type RequestQueueOptions } from './request-queue.ts';
import { saslOperation } from '../operations/catalogue.ts';
import { EMPTY } from '../operations/results.ts';
import { answerChallenge } from './digest-md5.ts';
import { submitOwn } from './request.ts';

/** The SASL login at the start of a connection, before the session's own requests. */
export class SaslLogin {
  /** The queue for the login requests; undefined unless a login is in progress. */
  queue: RequestQueue | undefined;
  readonly #options: RequestQueueOptions;
  readonly #onRefused: (error: Error) => void;

  constructor(options: RequestQueueOptions, onRefused: (error: Error) => void) {
    this.#options = options;
    this.#onRefused = onRefused;
  }

  /** Never rejects. Any failure other than refused credentials closes the connection. */
  async run(
    connection: Connection,
    sasl: SaslCredential,
    timeoutMs: number,
    onAccepted: () => void,
  ): Promise<void> {
    const queue = new RequestQueue(this.#options);
    queue.onConnected(connection.output);
    this.queue = queue;
    try {
      await authenticate(queue, sasl, this.#options.runtime.nowMs() + timeoutMs);
      if (this.queue !== queue) return;
      this.queue = undefined;
      onAccepted();
    } catch (error) {
      const isRefused = isClientError(error, 'authFailed', 'sessionClosedRequireSaslAuth');
      if (isRefused) this.#onRefused(error);
      else connection.close(error as Error);
    } finally {
      // Its timer would keep the process from exiting.
      queue.failAll('connectionLoss');
    }
  }

  /** Abandons the login when the connection closes. */
  stop(): void {
    this.queue?.failAll('connectionLoss');
    this.queue = undefined;
  }
}

/**
 * Authenticates with SASL DIGEST-MD5. Must precede all other requests on a connection. Rejects with
 * `authFailed` if the server refuses the credentials.
 */
export async function authenticate(
  queue: RequestQueue,
  credential: SaslCredential,
  deadlineMs: number,
): Promise<void> {
  const challenge = await submitOwn(queue, saslOperation, EMPTY, deadlineMs);
  await submitOwn(queue, saslOperation, answerChallenge(challenge, credential), deadlineMs);
}
