import { finished, type Duplex } from 'node:stream';
import { FORWARD_LIMITS } from '../limits.ts';
import type { ProgramSocket } from '../process/program-socket.ts';
import { reset } from './splice.ts';

/** TLS and HTTP send tickets, acknowledgements and headers long before an answer is complete. */
const SPEAKS_EARLY = /^[A-Z-]+ [/*]/;
const TLS_HANDSHAKE = 0x16;
const SNIFFED_BYTES = 32;

/**
 * A TCP connection to the program. A program such as PostgreSQL does not stop until its clients have
 * left, so it is told that they have. That happens only shortly before it would be killed, because
 * an open transaction looks idle too. It closes only their direction, and never while the client has
 * spoken last: the program may be working, or would take a part of an upload for all of it.
 */
export class TcpSession {
  readonly #program: ProgramSocket;
  #client: Duplex | undefined;
  #hasClientSpokenLast = false;
  #speaksEarly: boolean | undefined;
  /** Since the latest look. */
  #hasMoved = false;
  #quietMs = 0;
  #isLastAnswer = false;
  #isDetached = false;

  constructor(program: ProgramSocket) {
    this.#program = program;
    // An earlier listener would take data that has nowhere to go yet.
    program.once('pipe', (client: Duplex) => {
      this.#client = client.on('data', this.#onInput);
      program.on('data', this.#onOutput);
    });
  }

  /** The program has got its stop signal, and is killed after `timeoutMs`. */
  onStopping(timeoutMs: number): void {
    const { tcpLookMs, tcpIdleMs, tcpLateShare } = FORWARD_LIMITS;
    const lateMs = timeoutMs * tcpLateShare;
    const startMs = performance.now();
    this.#hasMoved = false;
    const look = () =>
      this.#look(Math.min(tcpIdleMs, lateMs / 2), performance.now() - startMs >= lateMs);
    const timer = setInterval(look, tcpLookMs).unref();
    this.#program.once('close', () => clearInterval(timer));
  }

  #look(idleMs: number, isLate: boolean): void {
    const isQuiet = !this.#hasMoved && !this.#program.hasOutputWaiting;
    this.#hasMoved = false;
    this.#quietMs = isQuiet ? this.#quietMs + FORWARD_LIMITS.tcpLookMs : 0;
    this.#isLastAnswer = isLate && !this.#speaksEarly;
    if (!isLate || this.#hasOpenInput) return;
    if (this.#quietMs >= idleMs) this.#end();
    else if (this.#isLastAnswer) this.#detach();
  }

  readonly #onInput = (chunk: Buffer): void => {
    if (this.#isDetached) return this.#end();
    this.#hasMoved = this.#hasClientSpokenLast = true;
    this.#speaksEarly ??= speaksEarly(chunk);
  };

  readonly #onOutput = (): void => {
    this.#hasMoved = true;
    this.#hasClientSpokenLast = false;
    if (this.#isLastAnswer && !this.#hasOpenInput) this.#detach();
  };

  /** Output says nothing about input that the program has not taken yet. */
  get #hasOpenInput(): boolean {
    return this.#hasClientSpokenLast || this.#program.writableLength > 0;
  }

  #end(): void {
    this.#detach();
    if (this.#program.writable) this.#program.end();
  }

  /** The program gets the end in place of what the client sends next. */
  #detach(): void {
    const client = this.#client;
    if (this.#isDetached || client === undefined) return;
    this.#isDetached = true;
    client.unpipe(this.#program).resume();
    client.once('end', () => this.#end());
    // A client that never reads would otherwise keep sending to nobody.
    const refuse = () => finished(client, { readable: false }, () => reset(client));
    this.#program.once('close', () => client.once('data', refuse));
  }
}

/** Undefined for the line of the PROXY protocol alone, which a tunnel carries as data. */
function speaksEarly(chunk: Buffer): boolean | undefined {
  const start = chunk.toString('latin1', 0, 6) === 'PROXY ' ? chunk.indexOf('\n') + 1 : 0;
  if (start === chunk.length) return undefined;
  const text = chunk.toString('latin1', start, start + SNIFFED_BYTES);
  return chunk[start] === TLS_HANDSHAKE || SPEAKS_EARLY.test(text);
}
