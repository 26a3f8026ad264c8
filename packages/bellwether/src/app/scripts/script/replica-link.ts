import type { Socket } from 'node:net';
import { onceAborted, realTime } from '@bellwether/basics';
import {
  type CallLink,
  ClusterError,
  type Fence,
  isClusterError,
  withTimeout,
} from '@bellwether/cluster/internal';
import { rethrowPaced } from '../../../objects/refusals.ts';
import { settlesWithin } from '../../../objects/within.ts';
import { SCRIPT_LIMITS } from '../limits.ts';
import { bodyCodec, FRAME, type Service, writeFrame } from '../protocol.ts';
import type { Accepted, Replicas } from './replicas.ts';
import { departureOf, errorIn, type Frame, repliesOf } from './replies.ts';
import { findReplica } from './search.ts';

type Kind = Parameters<CallLink['call']>[0];

const KINDS = {
  read: { what: 'the read', afterwards: 'nothingHappens' },
  watch: { what: 'the watch', afterwards: 'nothingHappens' },
  write: { what: 'the write', afterwards: 'mayHappen' },
} as const;

interface Call {
  readonly kind: Kind;
  /** Called for each send. It throws if the call must not be sent. */
  readonly body: () => Uint8Array;
  readonly waiter: { resolve(value: unknown): void; reject(error: Error): void };
  losses: number;
  isForgotten: boolean;
}

/** Sends calls in order to one replica at a time. It connects whenever a call is waiting. */
export class ReplicaLink implements CallLink {
  readonly #replicas: Replicas;
  readonly #service: Service;
  readonly #closed = new AbortController();
  readonly closed: AbortSignal = this.#closed.signal;
  readonly #sent = new Map<number, Call>();
  #waiting = new Set<Call>();
  #socket: Socket | undefined;
  #isRunning = false;
  #isSendDue = false;
  #lastId = 0;
  #closing: Promise<void> | undefined;
  #onIdle: (() => void) | undefined;

  /** @param first a connection to this service, if there is one already */
  constructor(replicas: Replicas, service: Service, first?: Accepted) {
    this.#replicas = replicas;
    this.#service = service;
    if (first !== undefined) void this.#run(first);
  }

  call(...[kind, request, { fence, ...options }]: Parameters<CallLink['call']>): Promise<unknown> {
    return withTimeout<unknown>(KINDS[kind], options, (waiter) => {
      const plain = this.#admit(request);
      const body = () => (fence === undefined ? plain : fencedBody(request, fence));
      const call = { kind, body, waiter, losses: 0, isForgotten: false };
      this.#waiting.add(call);
      if (this.#isRunning) this.#sendSoon();
      else void this.#run(undefined);
      return () => {
        call.isForgotten = true;
        this.#waiting.delete(call);
      };
    }).catch(rethrowPaced);
  }

  async download(
    request: unknown,
    use: (chunks: AsyncIterable<Uint8Array>) => Promise<unknown>,
    given?: AbortSignal,
  ): Promise<unknown> {
    const body = this.#admit(request);
    const signal = given ? AbortSignal.any([this.closed, given]) : this.closed;
    for (let losses = 1; ; losses++) {
      const accepted = await findReplica(this.#replicas, this.#service, signal);
      const stopListening = onceAborted(signal, () => accepted.socket.destroy());
      let reply: unknown;
      try {
        writeFrame(accepted.socket, FRAME.read, 1, body);
        await use(this.#chunksOf(accepted, (value) => (reply = value)));
        return reply;
      } catch (error) {
        if (!isClusterError(error, 'UNREACHABLE') || losses >= SCRIPT_LIMITS.lossesMax) throw error;
      } finally {
        stopListening();
        accepted.socket.destroy();
      }
    }
  }

  close(): Promise<void> {
    return (this.#closing ??= this.#close());
  }

  async #close(): Promise<void> {
    const idle = new Promise<void>((resolve) => (this.#onIdle = resolve));
    this.#checkIdle();
    await settlesWithin(idle, SCRIPT_LIMITS.drainMsMax);
    this.#closed.abort();
    this.#socket?.destroy();
    for (const { kind, waiter } of this.#sent.values()) {
      waiter.reject(this.#stopped({ indeterminate: kind === 'write' }));
    }
    this.#sent.clear();
    this.#rejectWaiting(this.#stopped());
  }

  #checkIdle(): void {
    if (this.#onIdle === undefined) return;
    for (const calls of [this.#sent.values(), this.#waiting]) {
      for (const { kind, isForgotten } of calls) if (kind !== 'watch' && !isForgotten) return;
    }
    this.#onIdle();
  }

  #stopped(details?: { readonly indeterminate: boolean }): ClusterError {
    const service = this.#service;
    const what = 'database' in service ? `database "${service.database}"` : 'the application';
    return new ClusterError('STOPPED', `${what} is closed`, details);
  }

  #admit(request: unknown): Uint8Array {
    const { waitingCallsMax, requestBytesMax } = SCRIPT_LIMITS;
    if (this.#closing !== undefined) throw this.#stopped();
    if (this.#waiting.size >= waitingCallsMax) {
      throw new ClusterError(
        'OVERLOADED',
        `${waitingCallsMax} calls are waiting: await some first`,
      );
    }
    const body = bodyCodec.encode(request);
    if (body.length <= requestBytesMax) return body;
    const message = `a call has ${body.length} bytes, and the limit is ${requestBytesMax}: split it`;
    throw new ClusterError('PROPOSAL_TOO_LARGE', message);
  }

  async #run(first: Accepted | undefined): Promise<void> {
    this.#isRunning = true;
    try {
      if (first !== undefined) await this.#use(first);
      while (this.#waiting.size > 0) {
        await this.#use(await findReplica(this.#replicas, this.#service, this.closed));
      }
    } catch (error) {
      this.#rejectWaiting(error as Error);
    }
    this.#isRunning = false;
  }

  async #use(accepted: Accepted): Promise<void> {
    if (this.closed.aborted) return void accepted.socket.destroy();
    this.#socket = accepted.socket;
    this.#sendSoon();
    try {
      for await (const frame of repliesOf(accepted, this.#replicas)) {
        if (frame.type === FRAME.goodbye) {
          return this.#onLost(departureOf(accepted), bodyCodec.decode(frame.body) as number[]);
        }
        this.#onReply(frame);
      }
    } catch (error) {
      this.#onLost(error as Error, [...this.#sent.keys()]);
    }
  }

  /** Once for many calls, because each pass over the set also skips its deleted entries. */
  #sendSoon(): void {
    if (!this.#isSendDue) realTime.nextTick(() => this.#send());
    this.#isSendDue = true;
  }

  #send(): void {
    this.#isSendDue = false;
    for (const call of this.#waiting) {
      if (!this.#socket?.writable || this.#sent.size >= SCRIPT_LIMITS.runningCallsMax) return;
      this.#lastId = (this.#lastId + 1) >>> 0;
      this.#waiting.delete(call);
      try {
        const type = call.kind === 'write' ? FRAME.write : FRAME.read;
        writeFrame(this.#socket, type, this.#lastId, call.body());
        this.#sent.set(this.#lastId, call);
      } catch (error) {
        call.waiter.reject(error as Error);
        this.#checkIdle();
      }
    }
  }

  #onReply(frame: Frame): void {
    const waiter = this.#sent.get(frame.id)?.waiter;
    if (frame.type === FRAME.reply) waiter?.resolve(bodyCodec.decode(frame.body));
    else waiter?.reject(errorIn(frame));
    this.#sent.delete(frame.id);
    this.#sendSoon();
    this.#checkIdle();
  }

  /** @param doubtful the calls that the replica may have run */
  #onLost(cause: Error, doubtful: readonly number[]): void {
    const again: Call[] = [];
    for (const [id, call] of this.#sent) {
      if (doubtful.includes(id)) call.losses += 1;
      if (call.kind === 'write' && call.losses > 0) {
        const message = `${cause.message}: the write may have been executed`;
        call.waiter.reject(new ClusterError('OUTCOME_UNKNOWN', message, { indeterminate: true }));
      } else if (call.losses >= SCRIPT_LIMITS.lossesMax) call.waiter.reject(cause);
      else if (!call.isForgotten) again.push(call);
    }
    this.#socket = undefined;
    this.#sent.clear();
    this.#waiting = new Set([...again, ...this.#waiting]);
    this.#checkIdle();
  }

  #rejectWaiting(error: Error): void {
    for (const { waiter } of this.#waiting) waiter.reject(error);
    this.#waiting.clear();
    this.#checkIdle();
  }

  async *#chunksOf(
    accepted: Accepted,
    onReply: (value: unknown) => void,
  ): AsyncGenerator<Uint8Array> {
    for await (const frame of repliesOf(accepted, this.#replicas)) {
      if (frame.type === FRAME.chunk) yield frame.body;
      else if (frame.type === FRAME.reply) return onReply(bodyCodec.decode(frame.body));
      else throw frame.type === FRAME.failure ? errorIn(frame) : departureOf(accepted);
    }
  }
}

function fencedBody(request: unknown, { refusal, validForMs }: Fence): Uint8Array {
  if (refusal !== undefined) throw refusal;
  return bodyCodec.encode({ ...(request as object), validForMs });
}
