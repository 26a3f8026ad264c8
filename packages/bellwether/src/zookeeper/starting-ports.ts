import { realTime } from '@bellwether/basics';
import type { Logger } from '../common/log/logger.ts';
import type { Condition } from '../node/probes/condition.ts';
import { onceFree } from '../node/system.ts';
import type { NodeView } from '../remote/reports/node-view.ts';
import { NodeSecurity } from '../tls/node-security.ts';
import { ClientListener } from './connections/client-listener.ts';
import type { ClientSocket } from './connections/client-socket.ts';
import { ServerStats } from './connections/server-stats.ts';
import { SERVER_LIMITS } from './limits.ts';
import { answerWhileStarting, refusalOf, wordOf } from './reports/four-letter-words.ts';
import type { ServerConfig } from './server-config.ts';

/** A start that is quicker than this opens the client ports only once, to serve. */
const SLOW_START_MS = 3_000;
const WORD_BYTES = 4;

/**
 * Answers four-letter words at the client ports of a node that cannot serve yet, so that its peers
 * and `bellwether health` can distinguish it from a stopped node. Clients are disconnected.
 */
export class StartingPorts {
  /** Set while the node waits in discovery, which means that it belongs to no cluster. */
  view: NodeView | undefined;
  readonly #config: ServerConfig;
  readonly #condition: Condition;
  readonly #log: Logger;
  readonly #timer: NodeJS.Timeout;
  #opened: Promise<() => void> | undefined;

  constructor(config: ServerConfig, condition: Condition, log: Logger) {
    this.#config = config;
    this.#condition = condition;
    this.#log = log;
    // A port that cannot be opened is reported when the node needs it.
    this.#timer = realTime.setTimeout(() => void this.open().catch(() => undefined), SLOW_START_MS);
  }

  /** Idempotent. @throws the system's error, e.g. EADDRINUSE */
  async open(): Promise<void> {
    await (this.#opened ??= this.#listen());
  }

  /** Frees the ports. */
  async close(): Promise<void> {
    realTime.clearTimeout(this.#timer);
    const close = await this.#opened?.catch(() => undefined);
    close?.();
  }

  /** Resolves with the function that closes the ports. */
  async #listen(): Promise<() => void> {
    const [settings, log] = [this.#config, this.#log];
    const security = settings.security && new NodeSecurity(settings.security, log);
    const listener = new ClientListener({
      options: { settings, log, door: security?.clients },
      stats: new ServerStats(),
      onConnection: (socket) => this.#onConnection(socket),
    });
    const close = (): void => {
      security?.close();
      void listener.close();
    };
    await onceFree(() => listener.listen()).catch((error: unknown) => {
      close();
      throw error;
    });
    return close;
  }

  #onConnection(socket: ClientSocket): void {
    const deadline = realTime
      .setTimeout(() => socket.destroy(), SERVER_LIMITS.transientMsMax)
      .unref();
    let received = Buffer.alloc(0);
    socket.on('close', () => realTime.clearTimeout(deadline));
    socket.on('error', () => undefined);
    socket.on('data', (chunk) => {
      received = Buffer.concat([received, chunk]);
      if (received.length < WORD_BYTES) return;
      socket.removeAllListeners('data');
      socket.end(this.#answer(wordOf(received.readInt32BE())));
    });
  }

  #answer(word: string | undefined): string {
    if (word === undefined) return '';
    if (!this.#config.fourLetterWords.includes(word)) return refusalOf(word);
    return answerWhileStarting(word, this.view ?? this.#condition.text);
  }
}
