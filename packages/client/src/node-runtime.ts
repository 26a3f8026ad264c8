import { randomUUID } from 'node:crypto';
import { isIPv4 } from 'node:net';
import {
  AddressBook,
  clearTimer,
  isServiceName,
  lookUpService,
  names,
  realTime,
  setTimer,
  type Lookup,
  type Timer,
} from '@bellwether/basics';
import type { DialTarget, FoundServer, Runtime, Transport, TransportHandlers } from './runtime.ts';
import { SocketTransport, type SocketOptions } from './socket-transport.ts';
import { TlsSettings, type TlsSource } from './tls-options.ts';

/** The default runtime, which uses Node.js sockets and timers. */
export class NodeRuntime implements Runtime {
  readonly #sockets: SocketOptions;

  /**
   * Throws `badArguments` for invalid keys or certificates.
   *
   * @param tls undefined for plain TCP
   * @param lookup replaces DNS in tests
   */
  constructor(tls: TlsSource | undefined, lookup?: Lookup) {
    this.#sockets = {
      tls: tls === undefined || tls === false ? undefined : new TlsSettings(tls),
      plain: new Set(),
      names: lookup === undefined ? names : new AddressBook(lookup),
    };
  }

  nowMs(): number {
    return realTime.nowMs();
  }

  wallMs(): number {
    return realTime.wallMs();
  }

  setTimer(onTime: () => void, delayMs: number): Timer {
    return setTimer(onTime, delayMs);
  }

  clearTimer(timer: unknown): void {
    clearTimer(timer as Timer);
  }

  defer(work: () => void): void {
    realTime.nextTick(work);
  }

  random(): number {
    return Math.random();
  }

  uuid(): string {
    return randomUUID();
  }

  async discover(target: DialTarget): Promise<readonly FoundServer[]> {
    if (isServiceName(target.host)) {
      const records = await lookUpService(target.host);
      return records.map(({ host, port, priority }) => ({ target: { host, port }, priority }));
    }
    const addresses = [...new Set(await this.#sockets.names.find(target.host))];
    const v4 = addresses.filter((address) => isIPv4(address)).length;
    // One IPv4 and one IPv6 address are assumed to be the same machine.
    if (v4 <= 1 && addresses.length - v4 <= 1) return [{ target, priority: 0 }];
    return addresses.map((address) => ({ target: { ...target, address }, priority: 0 }));
  }

  dial(target: DialTarget, handlers: TransportHandlers): Transport {
    return new SocketTransport(target, handlers, this.#sockets);
  }
}
