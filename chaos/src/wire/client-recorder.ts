import type { History } from './history.ts';
import { ConnectionRecorder } from './connection-recorder.ts';

/**
 * Records one client's requests and replies from its connections, so that the history shows what
 * the servers sent, regardless of the library.
 */
export class ClientRecorder {
  readonly history: History;
  #client: number;
  /** The session on the connection that was opened last. */
  #session = 0;
  #isSessionOver = true;
  #current: ConnectionRecorder | undefined;

  constructor(history: History, client: number) {
    this.history = history;
    this.#client = client;
  }

  /** Its number in the history. */
  get client(): number {
    return this.#client;
  }

  get session(): number {
    return this.#session;
  }

  /**
   * Records a new session. If the client never saw its old one end, as when a connection breaks
   * during close, it gets a new client number: a history allows one session per client at a time.
   */
  onOpened(session: number): void {
    if (!this.#isSessionOver) this.#client = this.history.newClient();
    this.#session = session;
    this.#isSessionOver = false;
  }

  /** Records that the session was closed or has expired. */
  onSessionOver(): void {
    this.#isSessionOver = true;
  }

  /** Starts recording a new connection, and ignores anything further on older ones. */
  connect(): ConnectionRecorder {
    this.#current?.onClosed();
    this.#current = new ConnectionRecorder(this);
    return this.#current;
  }

  /** Number of requests in flight. */
  get pending(): number {
    return this.#current?.pending ?? 0;
  }

  /** Records that the client is gone, so its pending requests are never answered. */
  end(): void {
    this.#current?.onClosed();
  }
}
