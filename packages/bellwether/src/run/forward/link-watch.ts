import { setTimeout as delay } from 'node:timers/promises';
import { FORWARD_LIMITS } from '../limits.ts';
import { ask, FRAME, type Tunnel } from './tunnel.ts';

/**
 * The tunnels that take one way to the active replica, directly or through a relay. It resets them
 * when that way has fallen silent, which TCP would take a quarter of an hour to notice. A tunnel
 * that is silent may only be waiting for the program, so the pings have one of their own.
 */
export class LinkWatch {
  readonly #dial: (signal: AbortSignal) => Promise<Tunnel>;
  readonly #closed: AbortSignal;
  readonly #tunnels = new Set<Tunnel>();
  #probe: Tunnel | undefined;
  #isWatching = false;

  constructor(dial: (signal: AbortSignal) => Promise<Tunnel>, closed: AbortSignal) {
    this.#dial = dial;
    this.#closed = closed;
  }

  async open(signal: AbortSignal): Promise<Tunnel> {
    const tunnel = await this.#dial(signal);
    this.#tunnels.add(tunnel);
    tunnel.socket.once('close', () => this.#tunnels.delete(tunnel));
    if (!this.#isWatching) void this.#watch();
    return tunnel;
  }

  async #watch(): Promise<void> {
    const { pingMs, silenceMsMax } = FORWARD_LIMITS;
    this.#isWatching = true;
    for (let failedSinceMs; ;) {
      await delay(pingMs, undefined, { ref: false });
      if (this.#tunnels.size === 0 || this.#closed.aborted) break;
      const askedMs = performance.now();
      failedSinceMs = (await this.#isHeard()) ? undefined : (failedSinceMs ?? askedMs);
      if (performance.now() - (failedSinceMs ?? Infinity) < silenceMsMax - pingMs) continue;
      for (const { socket } of this.#tunnels) socket.destroy();
      failedSinceMs = undefined;
    }
    this.#dropProbe();
    this.#isWatching = false;
  }

  async #isHeard(): Promise<boolean> {
    const over = new AbortController();
    const timer = setTimeout(() => over.abort(), FORWARD_LIMITS.silenceMsMax).unref();
    try {
      this.#probe ??= await this.#dial(over.signal);
      return await ask(this.#probe, FRAME.ping, '', over.signal, () => true);
    } catch {
      this.#dropProbe();
      return false;
    } finally {
      clearTimeout(timer);
    }
  }

  #dropProbe(): void {
    this.#probe?.socket.destroy();
    this.#probe = undefined;
  }
}
