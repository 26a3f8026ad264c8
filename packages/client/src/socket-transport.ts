import { connect as connectTcp, isIP, type Socket } from 'node:net';
import { diagnoseTls, serverNameFor, TlsError, type AddressBook } from '@bellwether/basics';
import type { DialTarget, Transport, TransportHandlers } from './runtime.ts';
import type { ReadyTls, TlsSettings } from './tls-options.ts';
import { shuffled } from './shuffled.ts';

export interface SocketOptions {
  /** Undefined for plain TCP. */
  readonly tls: TlsSettings | undefined;
  readonly names: AddressBook;
  /** Servers known not to use TLS. */
  readonly plain: Set<string>;
}

/**
 * A TCP or TLS socket. It resolves the host name and tries the addresses in random order until one
 * accepts the connection.
 */
export class SocketTransport implements Transport {
  readonly #handlers: TransportHandlers;
  readonly #target: DialTarget;
  readonly #options: SocketOptions;
  #addresses: string[] = [];
  #address = '';
  #tls: ReadyTls | undefined;
  #socket: Socket | undefined;
  #endDiagnosis: (() => void) | undefined;
  #isOpen = false;
  #isOver = false;

  constructor(target: DialTarget, handlers: TransportHandlers, options: SocketOptions) {
    this.#handlers = handlers;
    this.#target = target;
    this.#options = options;
    const { host, address = host } = target;
    if (isIP(address) !== 0) this.#open(address);
    else void this.#resolve();
  }

  write(bytes: Uint8Array, onWritten: () => void): void {
    this.#socket?.write(bytes, (error) => {
      if (error === undefined || error === null) onWritten();
    });
  }

  destroy(): void {
    this.#isOver = true;
    this.#endDiagnosis?.();
    this.#socket?.destroy();
  }

  async #resolve(): Promise<void> {
    const { host } = this.#target;
    this.#handlers.onLookup?.('begins');
    try {
      const found = new Set(await this.#options.names.find(host));
      this.#addresses = shuffled(found, Math);
    } catch (error) {
      return this.#close(error as Error);
    }
    if (this.#isOver) return;
    const first = this.#addresses.shift();
    if (first === undefined) return this.#close(new Error(`${host} has no address`));
    this.#handlers.onLookup?.('ends');
    this.#open(first);
  }

  #open(address: string): void {
    this.#address = address;
    const { tls } = this.#options;
    if (tls === undefined) {
      const { port } = this.#target;
      return this.#use(connectTcp({ host: address, port }), 'connect');
    }
    const ready = tls.next();
    if (ready instanceof Promise) ready.then((it) => this.#openTls(it), this.#onBadOptions);
    else this.#openTls(ready);
  }

  #openTls(tls: ReadyTls): void {
    if (this.#isOver) return;
    this.#tls = tls;
    const { host, port } = this.#target;
    const options = { ...serverNameFor(host), ...tls.options, host: this.#address, port };
    this.#use(tls.sessions.connect(this.#server, options), 'secureConnect');
  }

  readonly #onBadOptions = (cause: Error): void => {
    const message = `the tls function failed: ${cause.message}`;
    this.#close(new TlsError('badOptions', message, cause));
  };

  #use(socket: Socket, opened: 'connect' | 'secureConnect'): void {
    this.#socket = socket;
    socket.setNoDelay(true);
    socket.once(opened, () => {
      this.#isOpen = true;
      if (!this.#isOver) this.#handlers.onConnected();
    });
    socket.once('data', () => this.#answered.add(this.#server));
    socket.on('data', (bytes: Buffer) => {
      if (!this.#isOver) this.#handlers.onData(bytes);
    });
    const onEnded = (reason: Error): void => {
      if (socket === this.#socket) this.#onEnded(reason);
    };
    socket.on('error', onEnded);
    socket.on('end', () => onEnded(new Error('the server closed the connection')));
    socket.on('close', () => onEnded(new Error('the connection closed')));
  }

  #onEnded(reason: Error): void {
    if (this.#isOver) return;
    const next = this.#isOpen ? undefined : this.#addresses.shift();
    if (next === undefined) return this.#explain(reason);
    this.#socket?.destroy();
    this.#open(next);
  }

  /** Closes the transport, after checking whether a TLS problem caused the failure. */
  #explain(reason: Error): void {
    const answered = this.#answered;
    if (answered.has(this.#server)) return this.#close(reason);
    // A plaintext client probes each server for TLS only once.
    if (this.#tls === undefined && this.#isOpen) answered.add(this.#server);
    // Later events of this socket are ignored.
    this.#socket?.destroy();
    this.#socket = undefined;
    const { host, port } = this.#target;
    const tls = this.#tls && { ...serverNameFor(host), ...this.#tls.options };
    const certificate = this.#tls?.certificate ?? 'absent';
    const end = { host: this.#address, port, tls, certificate };
    this.#endDiagnosis = diagnoseTls(reason, end, (why) => this.#close(why));
  }

  get #server(): string {
    return `${this.#target.address ?? this.#target.host}:${this.#target.port}`;
  }

  get #answered(): Set<string> {
    return this.#tls?.answered ?? this.#options.plain;
  }

  #close(reason: Error): void {
    if (this.#isOver) return;
    this.destroy();
    this.#handlers.onClosed(reason);
  }
}
