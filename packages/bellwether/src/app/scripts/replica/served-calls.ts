import type { Duplex } from 'node:stream';
import { realTime } from '@bellwether/basics';
import {
  type CallHandler,
  ClusterError,
  type IncomingCall,
  isClusterError,
} from '@bellwether/cluster/internal';
import { messageOf } from '../../../objects/json.ts';
import { FrameReader } from '../frame-reader.ts';
import { SCRIPT_LIMITS } from '../limits.ts';
import { bodyCodec, type Failure, FRAME, type FrameHeader, writeFrame } from '../protocol.ts';
import type { CallMemory } from './call-memory.ts';

const { tickMs, stallMsMax, drainMsMax, callBytes, runningCallsMax } = SCRIPT_LIMITS;

export interface CallService {
  readonly handle: CallHandler;
  /** False once the script should use another replica. */
  readonly isUsable: () => boolean;
}

/** Runs the calls that arrive on one connection. */
export class ServedCalls {
  readonly #stream: Duplex;
  readonly #service: CallService;
  readonly #memory: CallMemory;
  readonly #reader: FrameReader;
  readonly #ended = new AbortController();
  readonly #writes = new Set<number>();
  #running = 0;
  #isInBody = false;
  #backloggedMs = 0;
  #leavingSinceMs: number | undefined;
  /** Open transactions, whose further calls are served even after `leave`. */
  readonly #holds = new Set<object>();

  constructor(stream: Duplex, service: CallService, memory: CallMemory) {
    this.#stream = stream;
    this.#service = service;
    this.#memory = memory;
    this.#reader = new FrameReader(stream, SCRIPT_LIMITS.requestBytesMax);
    const onDrained = (): void => {
      this.#backloggedMs = 0;
      memory.onDrained(stream);
    };
    stream.once('close', () => this.#ended.abort());
    stream.on('drain', onDrained).once('close', onDrained);
    this.#readCalls().catch(() => stream.destroy());
  }

  /** Says goodbye when the open transactions and running writes have finished. */
  leave(): void {
    this.#leavingSinceMs ??= realTime.nowMs();
    if (this.#writes.size === 0 && this.#holds.size === 0) this.#sayGoodbye();
  }

  tick(): void {
    const stream = this.#stream;
    const silentMs = this.#reader.tick(tickMs);
    if (stream.writableNeedDrain) this.#backloggedMs += tickMs;
    else this.#write(FRAME.heartbeat, 0, new Uint8Array());
    const stalledMs = Math.max(this.#backloggedMs, this.#isInBody ? silentMs : 0);
    if (stalledMs > stallMsMax && this.#memory.isShort) stream.destroy();
    if (this.#backloggedMs > SCRIPT_LIMITS.unreadMsMax) stream.destroy();
    if (!this.#service.isUsable()) this.leave();
    const leavingMs = realTime.nowMs() - (this.#leavingSinceMs ?? Infinity);
    if (leavingMs >= drainMsMax) this.#sayGoodbye();
    if (leavingMs >= drainMsMax + stallMsMax) stream.destroy();
  }

  async #readCalls(): Promise<never> {
    const memory = this.#memory;
    const mayRead = (): boolean =>
      memory.admitsCalls &&
      this.#running < runningCallsMax &&
      this.#stream.writableLength < SCRIPT_LIMITS.unsentBytesMax;
    for (;;) {
      const header = await this.#reader.header();
      while (!this.#stream.destroyed && !mayRead()) await memory.freed();
      const release = (): void => memory.release(header.length + callBytes);
      memory.reserve(header.length + callBytes);
      try {
        void this.#run(header, await this.#readRequest(header)).then(release);
      } catch (error) {
        release();
        throw error;
      }
    }
  }

  async #readRequest({ type, length }: FrameHeader): Promise<unknown> {
    if (type !== FRAME.read && type !== FRAME.write) throw new Error('this is not a call');
    this.#isInBody = true;
    const body = await this.#reader.bytes(length);
    this.#isInBody = false;
    return bodyCodec.decode(body);
  }

  async #run({ type, id }: FrameHeader, request: unknown): Promise<void> {
    if (this.#stream.destroyed || (this.#leavingSinceMs !== undefined && this.#holds.size === 0))
      return;
    this.#running += 1;
    if (type === FRAME.write) this.#writes.add(id);
    try {
      await this.#service.handle(request, this.#callOf(id));
    } catch (error) {
      const failure = failureOf(error, type);
      const isLeaving = this.#leavingSinceMs !== undefined || !this.#service.isUsable();
      if (!failure.indeterminate && isLeaving) {
        // The script repeats this call elsewhere, so no later one may run here.
        this.#holds.clear();
        this.leave();
      } else this.#write(FRAME.failure, id, bodyCodec.encode(failure));
    }
    this.#running -= 1;
    this.#writes.delete(id);
    if (this.#leavingSinceMs !== undefined) this.leave();
  }

  #callOf(id: number): IncomingCall {
    const { signal } = this.#ended;
    const hasRoom = (): boolean => this.#memory.hasRoomFor(this.#stream);
    const untilRoom = async (): Promise<void> => {
      while (!signal.aborted && !hasRoom()) await this.#memory.freed();
      signal.throwIfAborted();
    };
    return {
      signal,
      get hasRoom() {
        return hasRoom();
      },
      untilRoom,
      hold: () => this.#hold(),
      // A source may reuse its buffer.
      send: (chunk) => untilRoom().then(() => this.#write(FRAME.chunk, id, Buffer.from(chunk))),
      reply: (value) => {
        this.#memory.beforeReply();
        if (this.#stream.writable) this.#write(FRAME.reply, id, bodyCodec.encode(value ?? null));
      },
    };
  }

  /** @throws ClusterError STOPPED if calls may have been skipped, which the script must repeat */
  #hold(): () => void {
    if (this.#leavingSinceMs !== undefined)
      throw new ClusterError('STOPPED', 'this replica is leaving');
    const hold = {};
    this.#holds.add(hold);
    return () => void this.#holds.delete(hold);
  }

  #write(type: number, id: number, body: Uint8Array): void {
    writeFrame(this.#stream, type, id, body);
    this.#memory.onWritten(this.#stream);
  }

  #sayGoodbye(): void {
    this.#holds.clear();
    this.#write(FRAME.goodbye, 0, bodyCodec.encode([...this.#writes]));
    this.#stream.end();
    this.#ended.abort();
  }
}

function failureOf(error: unknown, type: number): Failure {
  const message = messageOf(error);
  if (isClusterError(error))
    return { code: error.code, message, indeterminate: error.indeterminate };
  return { code: 'PEER_PROTOCOL', message, indeterminate: type === FRAME.write };
}
