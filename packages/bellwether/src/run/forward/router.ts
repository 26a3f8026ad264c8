import type { Logger } from '../../common/log/logger.ts';
import { formatDuration } from '../../common/text/duration.ts';
import { FORWARD_LIMITS } from '../limits.ts';
import type { RunSettings } from '../settings.ts';
import { IdleConnections } from './idle-connections.ts';
import { type Path, Route } from './route.ts';

/** Where the program is, as far as the ports are concerned. */
export type Whereabouts =
  /** A new `key` replaces the route. The requests on the old one still get their answers. */
  | { readonly type: 'running'; readonly key: string; readonly path: () => Path }
  /** It answers the requests that it has, and takes no more. `moving`: a successor will. */
  | { readonly type: 'moving' | 'closing' }
  /** Its processes have ended. */
  | { readonly type: 'ended' }
  /** Its replica is gone, or this one is cut off. */
  | { readonly type: 'lost' };

/** A request or a connection that needs a route. */
export interface Traveller {
  /** Sends it on. It may come back with `wait`. */
  onRoute(route: Route): void;
  onRefused(reason: string): void;
}

interface Ticket {
  readonly expiry: NodeJS.Timeout;
  retry?: NodeJS.Timeout;
  /** Why the latest attempt has failed. */
  reason?: string;
  isOnItsWay: boolean;
}

/** Knows the route to the program, and holds requests and connections while there is none. */
export class Router {
  /** Since this supervisor's start. */
  readonly counts = { refused: 0, repeated: 0, failed: 0 };
  readonly idle = new IdleConnections();
  readonly #settings: Pick<RunSettings, 'waitTimeoutMs' | 'waitingMax'>;
  readonly #log: Logger;
  /** In order of arrival. */
  readonly #tickets = new Map<Traveller, Ticket>();
  #route: Route | undefined;
  /** The routes to the instance that has not ended yet. */
  readonly #routes: Route[] = [];
  #key = '';
  #withdrawal: NodeJS.Timeout | undefined;
  #closedReason: string | undefined;

  constructor(settings: Pick<RunSettings, 'waitTimeoutMs' | 'waitingMax'>, log: Logger) {
    this.#settings = settings;
    this.#log = log;
  }

  get waiting(): number {
    return this.#tickets.size;
  }

  isHolding(traveller: Traveller): boolean {
    return this.#tickets.has(traveller);
  }

  update(whereabouts: Whereabouts): void {
    const { type } = whereabouts;
    const key = type === 'running' ? whereabouts.key : type;
    if (key === this.#key) return;
    this.#key = key;
    this.#route?.close();
    clearTimeout(this.#withdrawal);
    const routes = type === 'ended' || type === 'lost' ? this.#routes.splice(0) : [...this.#routes];
    const abort = (): void => routes.forEach((it) => it.abort());
    const withdraw = (): void => routes.forEach((it) => it.onMoved());
    if (type === 'lost') abort();
    if (type === 'ended') setTimeout(abort, FORWARD_LIMITS.lingerMs).unref();
    if (type === 'moving') this.#withdrawal = setTimeout(withdraw, FORWARD_LIMITS.longPollMs);
    if (type !== 'running') return;
    this.#route = new Route(whereabouts.path(), this.idle);
    this.#routes.push(this.#route);
    for (const [traveller, ticket] of this.#tickets) this.#try(traveller, ticket);
  }

  /** Calls `onRoute`, at once if the program runs. */
  send(traveller: Traveller): void {
    if (this.#route?.isClosed === false) traveller.onRoute(this.#route);
    else this.wait(traveller);
  }

  /**
   * Holds a traveller until the next route or a further attempt. Its time and its place count until
   * `forget`, across attempts.
   *
   * @param reason why an attempt has failed
   */
  wait(traveller: Traveller, reason?: string): void {
    const ticket = this.#tickets.get(traveller) ?? this.#admit(traveller);
    if (ticket === undefined) return;
    ticket.isOnItsWay = false;
    if (reason === undefined) return;
    // Thousands may be waiting for a program that refuses connections.
    const retryMs = FORWARD_LIMITS.retryMs + this.#tickets.size / 2;
    ticket.reason = reason;
    ticket.retry = setTimeout(() => this.#try(traveller, ticket), retryMs);
  }

  /** It has reached the program, or its client has left. */
  forget(traveller: Traveller): void {
    const ticket = this.#tickets.get(traveller);
    if (ticket === undefined) return;
    clearTimeout(ticket.expiry);
    clearTimeout(ticket.retry);
    this.#tickets.delete(traveller);
  }

  /** Refuses what waits, now and later. */
  stopWaiting(reason: string): void {
    this.#closedReason = reason;
    for (const [traveller, { isOnItsWay }] of this.#tickets) {
      if (!isOnItsWay) this.#refuse(traveller, reason);
    }
  }

  #admit(traveller: Traveller): Ticket | undefined {
    const { waitTimeoutMs, waitingMax } = this.#settings;
    if (this.#closedReason !== undefined || this.#tickets.size >= waitingMax) {
      const full = `the program is not ready, and ${waitingMax} requests are waiting for it`;
      this.#refuse(traveller, this.#closedReason ?? full);
      return undefined;
    }
    const expire = (): void => {
      const late = `the program was not ready within ${formatDuration(waitTimeoutMs)}`;
      this.#refuse(traveller, late, ticket.reason);
    };
    const ticket: Ticket = { expiry: setTimeout(expire, waitTimeoutMs), isOnItsWay: false };
    this.#tickets.set(traveller, ticket);
    return ticket;
  }

  #try(traveller: Traveller, ticket: Ticket): void {
    clearTimeout(ticket.retry);
    if (ticket.isOnItsWay || this.#route?.isClosed !== false) return;
    ticket.isOnItsWay = true;
    traveller.onRoute(this.#route);
  }

  /** @param cause for the log alone, because it may name addresses inside the cluster */
  #refuse(traveller: Traveller, reason: string, cause?: string): void {
    this.#log.warn(`a client was refused: ${reason}`, { cause });
    this.counts.refused += 1;
    this.forget(traveller);
    traveller.onRefused(reason);
  }
}
