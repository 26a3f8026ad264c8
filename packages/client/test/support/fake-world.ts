import type { DialTarget, Runtime, Transport, TransportHandlers } from '../../src/runtime.ts';
import type { FakeServer } from './fake-server.ts';

interface Timer {
  readonly atMs: number;
  readonly order: number;
  readonly onTime: () => void;
}

/** A deterministic runtime with a manual clock and in-memory servers. */
export class FakeWorld implements Runtime {
  readonly #servers = new Map<string, FakeServer>();
  readonly #timers = new Set<Timer>();
  readonly dialled: string[] = [];
  #nowMs = 1_000;
  /** How far the wall clock is ahead, after it was set or the machine was suspended. */
  wallAheadMs = 0;
  /** The duration of a DNS lookup; 0 means that there is no lookup. */
  lookupMs = 0;
  #order = 0;
  #seed = 1;

  add(server: FakeServer): FakeServer {
    this.#servers.set(server.address, server);
    return server;
  }

  get timerCount(): number {
    return this.#timers.size;
  }

  nowMs(): number {
    return this.#nowMs;
  }

  wallMs(): number {
    return this.#nowMs + this.wallAheadMs;
  }

  setTimer(onTime: () => void, delayMs: number): Timer {
    const timer = { atMs: this.#nowMs + delayMs, order: this.#order++, onTime };
    this.#timers.add(timer);
    return timer;
  }

  clearTimer(timer: unknown): void {
    this.#timers.delete(timer as Timer);
  }

  defer(work: () => void): void {
    queueMicrotask(work);
  }

  random(): number {
    this.#seed = (this.#seed * 48_271) % 0x7fff_ffff;
    return this.#seed / 0x7fff_ffff;
  }

  uuid(): string {
    const digits = Math.floor(this.random() * 2 ** 32)
      .toString(16)
      .padStart(12, '0');
    return `00000000-0000-4000-8000-${digits}`;
  }

  dial({ host, port }: DialTarget, handlers: TransportHandlers): Transport {
    const address = `${host}:${port}`;
    this.dialled.push(address);
    const server = this.#servers.get(address);
    if (server === undefined) throw new Error(`no server ${address}`);
    return this.lookupMs === 0 ? server.accept(handlers) : this.#dialByName(server, handlers);
  }

  #dialByName(server: FakeServer, handlers: TransportHandlers): Transport {
    handlers.onLookup?.('begins');
    let transport: Transport | undefined;
    const onFound = (): void => {
      handlers.onLookup?.('ends');
      transport = server.accept(handlers);
    };
    const timer = this.setTimer(onFound, this.lookupMs);
    const destroy = (): void => {
      this.clearTimer(timer);
      transport?.destroy();
    };
    return { write: (bytes, onWritten) => transport?.write(bytes, onWritten), destroy };
  }

  /** Runs everything that is due within this time. */
  async advance(ms: number): Promise<void> {
    const untilMs = this.#nowMs + ms;
    await settle();
    for (;;) {
      const due = [...this.#timers].filter(({ atMs }) => atMs <= untilMs);
      const [next] = due.sort((a, b) => a.atMs - b.atMs || a.order - b.order);
      if (next === undefined) break;
      this.#timers.delete(next);
      this.#nowMs = Math.max(this.#nowMs, next.atMs);
      next.onTime();
      await settle();
    }
    this.#nowMs = untilMs;
  }

  /** Pauses the process: time passes, but nothing runs. */
  stall(ms: number): void {
    this.#nowMs += ms;
  }
}

/** Waits for all pending promise callbacks. */
export function settle(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
