import { realTime } from '@bellwether/basics';
import { listenOnName } from '@bellwether/cluster/internal';
import type { Server } from '../../remote/ask-word.ts';
import type { NodeView, Starting } from '../../remote/reports/node-view.ts';
import { NODE_LIMITS } from '../limits.ts';
import { listenWhenFree } from '../listen-retry.ts';
import type { NodeCondition } from '../probes/node-condition.ts';

/** The exchange of views over the client ports, by which discovery finds a cluster. */
export interface ViewExchange {
  /** Asks the node at a client address for its view. Never rejects. */
  ask(server: Server, untilMs: number): Promise<ViewAnswer>;
  /**
   * Opens the client ports of a node that cannot serve yet, only to answer that question.
   *
   * @param answer returns the node's view, or the reason why it has none
   * @returns a function that closes the ports
   * @throws the system's error, such as EADDRINUSE
   */
  listen(answer: () => NodeView | Starting): Promise<() => void>;
}

export interface ViewAnswer {
  readonly view: NodeView | undefined;
  /** The reason why there is no view. */
  readonly reason?: string | undefined;
}

/**
 * Opens the client ports during a slow start, so that peers and `bellwether health` can
 * distinguish a starting node from a stopped one.
 */
export class StartupPorts {
  readonly exchange: ViewExchange;
  /** Set while the node waits in discovery, which means that it belongs to no cluster. */
  view: NodeView | undefined;
  readonly #condition: NodeCondition;
  readonly #timer: NodeJS.Timeout;
  #opened: Promise<() => void> | undefined;
  #isClosed = false;

  constructor(exchange: ViewExchange, condition: NodeCondition) {
    this.exchange = exchange;
    this.#condition = condition;
    // A port that cannot be opened is reported when the node needs it.
    const open = (): void => void this.open().catch(() => undefined);
    this.#timer = realTime.setTimeout(open, NODE_LIMITS.slowStartMs);
  }

  /** Idempotent. Waits for unresolved names. @throws the system's error, such as EADDRINUSE */
  async open(): Promise<void> {
    const answer = (): NodeView | Starting => this.view ?? this.#condition.starting;
    const listen = () => listenWhenFree(() => this.exchange.listen(answer));
    this.#opened ??= listenOnName(listen, {
      host: undefined,
      ifUnresolved: 'wait',
      // The start reports its own wait for these names.
      onWaiting: () => undefined,
      isCancelled: () => this.#isClosed,
    });
    await this.#opened.catch((error: unknown) => {
      this.#opened = undefined;
      throw error;
    });
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    realTime.clearTimeout(this.#timer);
    const close = await this.#opened?.catch(() => undefined);
    close?.();
  }
}
