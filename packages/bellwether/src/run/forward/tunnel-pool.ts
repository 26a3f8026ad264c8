import type { Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { onceAborted } from '@bellwether/basics';
import { DialTurns } from '../../common/dial-turns.ts';
import { FORWARD_LIMITS } from '../limits.ts';
import { LinkWatch } from './link-watch.ts';
import { ask, FRAME, Refused, Tunnel, type TunnelStream } from './tunnel.ts';
import type { OpenRequest } from './tunnel-server.ts';

/** The connections between replicas. */
export interface Network {
  connect(address: string, signal: AbortSignal): Promise<Socket>;
  /** The addresses of the other replicas. */
  peers(): readonly string[];
}

/** A standby's tunnels to the active replica. */
export class TunnelPool {
  readonly #address: string;
  readonly #network: Network;
  /** Each with the timer that closes it. The newest is last. */
  #idle: { readonly tunnel: Tunnel; readonly timer: NodeJS.Timeout }[] = [];
  /** By the address of the first hop. */
  readonly #links = new Map<string, LinkWatch>();
  #relayedMs = -Infinity;
  readonly #turns = new DialTurns(FORWARD_LIMITS.handshakesMax);
  readonly #closed = new AbortController();

  constructor(address: string, network: Network) {
    this.#address = address;
    this.#network = network;
  }

  /** Opens a tunnel ahead of the first request. */
  prepare(): void {
    this.#dial().then(
      (tunnel) => this.#keep(tunnel),
      () => undefined,
    );
  }

  /**
   * If this rejects, nothing has reached the program.
   *
   * @param signal ends only the wait for a tunnel. The answer has its own time, or a request that
   * has waited long would take a sound tunnel for silent, and close all.
   */
  async open(request: OpenRequest, signal: AbortSignal): Promise<TunnelStream> {
    const tunnel = this.#take() ?? (await this.#obtain(signal));
    try {
      tunnel.onIdle = () => this.#keep(tunnel);
      const body = JSON.stringify(request);
      return await this.#inTime((over) =>
        ask(tunnel, FRAME.open, body, over, () => tunnel.begin()),
      );
    } catch (error) {
      if (error instanceof Refused) this.#keep(tunnel);
      else {
        tunnel.socket.destroy();
        // The others have the same path.
        this.#dropIdle();
      }
      throw error;
    }
  }

  /** The tunnels in use close when their connections have ended. */
  close(): void {
    this.#closed.abort();
    this.#dropIdle();
  }

  /** A dial outlasts a caller that has waited long for its turn, so that no handshake is wasted. */
  async #obtain(signal: AbortSignal): Promise<Tunnel> {
    const next = async (): Promise<Tunnel> => this.#take() ?? this.#dial();
    const tunnel = await this.#turns.run(this.#address, signal, next);
    if (tunnel !== undefined && !signal.aborted) return tunnel;
    if (tunnel !== undefined) this.#keep(tunnel);
    throw new Error('the active replica does not answer');
  }

  #take(): Tunnel | undefined {
    for (let idle; (idle = this.#idle.pop());) {
      clearTimeout(idle.timer);
      if (idle.tunnel.socket.writable) return idle.tunnel;
    }
    return undefined;
  }

  #keep(tunnel: Tunnel): void {
    if (this.#closed.signal.aborted) return void tunnel.socket.end();
    const expire = (): void => {
      // The last one stays, for the first request after a quiet time.
      if (this.#idle.length === 1) return void timer.refresh();
      this.#idle = this.#idle.filter((it) => it.tunnel !== tunnel);
      tunnel.socket.destroy();
    };
    const timer = setTimeout(expire, FORWARD_LIMITS.idleTunnelMs).unref();
    this.#idle.push({ tunnel, timer });
  }

  #dropIdle(): void {
    for (let tunnel; (tunnel = this.#take());) tunnel.socket.destroy();
  }

  /** The signal aborts after `dialMsMax`, when the pool closes, or when `step` has ended. */
  async #inTime<T>(step: (over: AbortSignal) => Promise<T>): Promise<T> {
    const over = new AbortController();
    const timer = setTimeout(() => over.abort(), FORWARD_LIMITS.dialMsMax);
    const stopListening = onceAborted(this.#closed.signal, () => over.abort());
    try {
      return await step(over.signal);
    } finally {
      clearTimeout(timer);
      stopListening();
      over.abort();
    }
  }

  #dial(): Promise<Tunnel> {
    return this.#inTime((over) => this.#dialAnyWay(over));
  }

  /** While only the link between two replicas is bad, the consensus is relayed, and so is this. */
  async #dialAnyWay(signal: AbortSignal): Promise<Tunnel> {
    const { relayAfterMs, idleTunnelMs } = FORWARD_LIMITS;
    const waitMs = performance.now() - this.#relayedMs < idleTunnelMs ? 0 : relayAfterMs;
    const direct = this.#linkVia(this.#address).open(signal);
    const relays = this.#network.peers().filter((it) => it !== this.#address);
    const relayed = relays.slice(0, 2).map(async (relay) => {
      await delay(waitMs, undefined, { signal });
      const tunnel = await this.#linkVia(relay).open(signal);
      if (waitMs > 0) this.#relayedMs = performance.now();
      return tunnel;
    });
    try {
      const first = await Promise.any([direct, ...relayed]);
      for (const it of [direct, ...relayed]) {
        it.then((tunnel) => tunnel !== first && tunnel.socket.destroy()).catch(() => undefined);
      }
      return first;
    } catch (error) {
      const [{ message }] = (error as AggregateError).errors as [Error];
      throw new Error(`the active replica cannot be reached: ${message}`, { cause: error });
    }
  }

  #linkVia(hop: string): LinkWatch {
    const dial = (signal: AbortSignal) => this.#dialVia(hop, signal);
    if (!this.#links.has(hop)) this.#links.set(hop, new LinkWatch(dial, this.#closed.signal));
    return this.#links.get(hop)!;
  }

  async #dialVia(hop: string, signal: AbortSignal): Promise<Tunnel> {
    const tunnel = new Tunnel(await this.#network.connect(hop, signal));
    if (hop === this.#address) return tunnel;
    try {
      await ask(tunnel, FRAME.relay, this.#address, signal, () => undefined);
    } catch (error) {
      tunnel.socket.destroy();
      throw error;
    }
    return tunnel;
  }
}
