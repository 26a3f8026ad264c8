import type { Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { onceAborted } from '@bellwether/basics';
import { DialTurns } from '../../common/dial-turns.ts';
import { FORWARD_LIMITS } from '../limits.ts';
import { FRAME, Tunnel, type TunnelStream } from './tunnel.ts';
import type { OpenRequest } from './tunnel-server.ts';

/** The connections between replicas. */
export interface Network {
  connect(address: string, signal: AbortSignal): Promise<Socket>;
  /** The addresses of the other replicas. */
  peers(): readonly string[];
}

/** An answer of the other replica, after which the tunnel can still be used. */
class Refused extends Error {}

/** A standby's tunnels to the active replica. */
export class TunnelPool {
  readonly #address: string;
  readonly #network: Network;
  /** Each with the timer that closes it. The newest is last. */
  #idle: { readonly tunnel: Tunnel; readonly timer: NodeJS.Timeout }[] = [];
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

  /** If this rejects, nothing has reached the program. */
  async open(request: OpenRequest, signal: AbortSignal): Promise<TunnelStream> {
    const tunnel = this.#take() ?? (await this.#obtain(signal));
    try {
      tunnel.onIdle = () => this.#keep(tunnel);
      return await ask(tunnel, FRAME.open, JSON.stringify(request), signal, () => tunnel.begin());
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

  /** While only the link between two replicas is bad, the consensus is relayed, and so is this. */
  async #dial(): Promise<Tunnel> {
    const { dialMsMax, relayAfterMs, idleTunnelMs } = FORWARD_LIMITS;
    const over = new AbortController();
    const timer = setTimeout(() => over.abort(), dialMsMax);
    const stopListening = onceAborted(this.#closed.signal, () => over.abort());
    const waitMs = performance.now() - this.#relayedMs < idleTunnelMs ? 0 : relayAfterMs;
    const direct = this.#network.connect(this.#address, over.signal).then((it) => new Tunnel(it));
    const relays = this.#network.peers().filter((it) => it !== this.#address);
    const relayed = relays.slice(0, 2).map(async (relay) => {
      await delay(waitMs, undefined, { signal: over.signal });
      return this.#dialThrough(relay, over.signal);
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
    } finally {
      clearTimeout(timer);
      stopListening();
      over.abort();
    }
  }

  async #dialThrough(relay: string, signal: AbortSignal): Promise<Tunnel> {
    const tunnel = new Tunnel(await this.#network.connect(relay, signal));
    try {
      await ask(tunnel, FRAME.relay, this.#address, signal, () => undefined);
    } catch (error) {
      tunnel.socket.destroy();
      throw error;
    }
    if (performance.now() - this.#relayedMs >= FORWARD_LIMITS.idleTunnelMs)
      this.#relayedMs = performance.now();
    return tunnel;
  }
}

/** @param onAccepted is called before the next frame is read */
function ask<T>(
  tunnel: Tunnel,
  type: number,
  body: string,
  signal: AbortSignal,
  onAccepted: () => T,
): Promise<T> {
  return new Promise((resolve, reject) => {
    const end = (error?: Error): void => {
      stopListening();
      tunnel.socket.off('close', onClose);
      tunnel.onControl = undefined;
      if (error === undefined) resolve(onAccepted());
      else reject(error);
    };
    const onClose = (): void => end(new Error('the active replica does not answer'));
    const stopListening = onceAborted(signal, onClose);
    tunnel.socket.once('close', onClose);
    tunnel.onControl = (answer, text) =>
      end(answer === FRAME.accept ? undefined : new Refused(text));
    if (signal.aborted || tunnel.socket.destroyed) onClose();
    else tunnel.send(type, body);
  });
}
