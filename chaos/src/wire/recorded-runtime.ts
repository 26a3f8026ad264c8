import { randomUUID } from 'node:crypto';
import type { Socket } from 'node:net';
import type { DialTarget, Runtime, Transport, TransportHandlers } from '@bellwether/client';
import { JuteReader, readConnectRequest } from '@bellwether/protocol';
import type { ClientRecorder } from './client-recorder.ts';
import type { ConnectionRecorder } from './connection-recorder.ts';
import { dial, type ClientKeys } from './target.ts';

const NOWHERE: Transport = { write: () => undefined, destroy: () => undefined };
/** Size of a frame's length prefix, and of a four-letter word. */
const PREFIX_BYTES = 4;

/** A runtime for our own client that uses Node.js sockets and timers, and records the traffic. */
export class RecordedRuntime implements Runtime {
  readonly random: () => number;
  readonly #recorder: ClientRecorder;
  readonly #keys: ClientKeys | undefined;
  readonly #sockets = new Set<Socket>();
  #isAbandoned = false;
  #hasSeenZxid = false;

  /**
   * @param random in [0, 1)
   * @param keys for TLS; plaintext when absent
   */
  constructor(recorder: ClientRecorder, random: () => number, keys?: ClientKeys) {
    this.#keys = keys;
    this.#recorder = recorder;
    this.random = random;
  }

  get isAbandoned(): boolean {
    return this.#isAbandoned;
  }

  /**
   * Simulates a client crash. With `closed`, its kernel closes the sockets; with `silent`, its
   * machine is gone too, and the servers are not notified.
   */
  abandon(how: 'closed' | 'silent'): void {
    this.#isAbandoned = true;
    for (const socket of this.#sockets) {
      if (how === 'closed') socket.destroy();
      else socket.removeAllListeners('data').pause();
    }
  }

  /** Call when the client is replaced by a new one, which has seen no zxid. */
  onNewClient(): void {
    this.#hasSeenZxid = false;
  }

  nowMs(): number {
    return performance.now();
  }

  wallMs(): number {
    return Date.now();
  }

  uuid(): string {
    return randomUUID();
  }

  setTimer(onTime: () => void, delayMs: number): NodeJS.Timeout {
    return setTimeout(() => (this.#isAbandoned ? undefined : onTime()), delayMs);
  }

  clearTimer(timer: unknown): void {
    clearTimeout(timer as NodeJS.Timeout);
  }

  defer(work: () => void): void {
    process.nextTick(work);
  }

  dial({ host, port }: DialTarget, handlers: TransportHandlers): Transport {
    if (this.#isAbandoned) return NOWHERE;
    let connection: ConnectionRecorder | undefined;
    let hasWritten = false;
    let isOver = false;
    const onConnected = (): void => (isOver ? undefined : handlers.onConnected());
    const socket = dial({ host, port, keys: this.#keys }, onConnected);
    this.#sockets.add(socket);
    const close = (reason: Error): void => {
      if (isOver) return;
      destroy();
      handlers.onClosed(reason);
    };
    const destroy = (): void => {
      isOver = true;
      connection?.onClosed();
      socket.destroy();
    };
    socket.on('data', (bytes: Buffer) => {
      if (isOver || this.#isAbandoned) return;
      connection?.onReceived(bytes);
      handlers.onData(bytes);
    });
    socket.on('error', close);
    socket.on('close', () => {
      this.#sockets.delete(socket);
      close(new Error('the connection closed'));
    });
    return {
      write: (bytes, onWritten) => {
        if (this.#isAbandoned) return;
        if (!hasWritten && !this.#isSideConnection(bytes)) connection = this.#recorder.connect();
        hasWritten = true;
        connection?.onSent(bytes);
        socket.write(bytes, (error) => (error ? undefined : onWritten()));
      },
      destroy,
    };
  }

  /**
   * Besides its session's connection the client opens others, which are no part of its history: for
   * a four-letter word, and for a throwaway session that checks whether the servers were restored.
   * Only that session's handshake claims no zxid after the client has seen one.
   */
  #isSideConnection(firstBytes: Uint8Array): boolean {
    if (firstBytes.length === PREFIX_BYTES) return true;
    const handshake = readConnectRequest(new JuteReader(firstBytes.subarray(PREFIX_BYTES)));
    this.#hasSeenZxid ||= handshake.lastZxidSeen > 0;
    return this.#hasSeenZxid && handshake.lastZxidSeen === 0 && handshake.sessionId === 0;
  }
}
