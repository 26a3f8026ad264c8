/*
 * Streams of chunks between the services of two nodes, which may lose messages. The reader requests
 * one reply at a time and repeats its request; the sender repeats its last reply.
 *
 *     int32 -50 | uint32 length of the JSON | a Message as JSON | the chunks, back to back
 *
 * Releases without these streams ignore such a message.
 */
import { randomUUID } from 'node:crypto';
import { realTime } from '@bellwether/basics';
import type { NodeId } from '@bellwether/raft';
import { isRecord, parseJson, writeJson } from '../../shared/membership/json.ts';
import { ARCHIVE_LIMITS } from './limits.ts';

const PEER_STREAM_KIND = -50;
const HEADER_BYTES = 8;

type Opening<Request> = { readonly request: Request } | { readonly offer: string };

type Message = { readonly id: string; readonly step: number } & (
  | { readonly type: 'pull'; readonly opening?: Opening<unknown> }
  | { readonly type: 'cancel' | 'working' }
  | { readonly type: 'chunks'; readonly lengths: readonly number[]; readonly isLast: boolean }
  | { readonly type: 'error'; readonly message: string; readonly httpStatus?: number | undefined }
);

type Chunks = AsyncIterable<Uint8Array>;

/** The sender reported an error, or did not answer. */
export class PeerStreamError extends Error {
  /** The status of the sender's error, if any. */
  readonly httpStatus: number | undefined;

  constructor(message: string, httpStatus?: number) {
    super(message);
    this.httpStatus = httpStatus;
  }
}

interface Sending {
  readonly chunks: AsyncIterator<Uint8Array>;
  readonly idle: NodeJS.Timeout;
  step: number;
  /** The reply to `step`; undefined while it is being prepared. */
  reply: Uint8Array | undefined;
}

/** Both ends of a node's streams. */
export class PeerStreams<Request> {
  readonly #send: (to: NodeId, bytes: Uint8Array) => void;
  readonly #serve: (request: Request, from: NodeId) => Chunks;
  readonly #sending = new Map<string, Sending>();
  readonly #reading = new Map<string, (message: Message, bytes: Uint8Array) => void>();
  readonly #offers = new Map<string, Chunks>();

  /** @param serve answers a peer's request; it must not throw before its first chunk is requested */
  constructor(
    send: (to: NodeId, bytes: Uint8Array) => void,
    serve: (request: Request, from: NodeId) => Chunks,
  ) {
    this.#send = send;
    this.#serve = serve;
  }

  /**
   * Streams `node`'s answer. Sends nothing until it is read.
   *
   * @param replyMsMax the time for each reply, even if the peer reports that it is working
   * @throws PeerStreamError
   */
  request(node: NodeId, request: Request, replyMsMax?: number): AsyncGenerator<Uint8Array> {
    return this.#read(node, { request }, replyMsMax);
  }

  /** Lets a peer read `chunks` once, with `accept` and the given token, while `use` runs. */
  async offer<T>(chunks: Chunks, use: (token: string) => Promise<T>): Promise<T> {
    const token = randomUUID();
    this.#offers.set(token, chunks);
    try {
      return await use(token);
    } finally {
      this.#offers.delete(token);
    }
  }

  /** @throws PeerStreamError */
  accept(node: NodeId, token: string): AsyncGenerator<Uint8Array> {
    return this.#read(node, { offer: token });
  }

  /** Returns false if the message is of another kind. */
  onMessage(from: NodeId, bytes: Uint8Array): boolean {
    const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    if (buffer.length < HEADER_BYTES || buffer.readInt32BE(0) !== PEER_STREAM_KIND) return false;
    const end = HEADER_BYTES + buffer.readUInt32BE(4);
    const json = parseJson(buffer.subarray(HEADER_BYTES, end));
    if (!isRecord(json)) return true;
    const message = json as Message;
    if (message.type === 'pull') this.#onPull(from, message);
    else if (message.type === 'cancel') this.#drop(message.id);
    else this.#reading.get(message.id)?.(message, new Uint8Array(buffer.subarray(end)));
    return true;
  }

  async *#read(
    node: NodeId,
    opening: Opening<Request>,
    replyMsMax: number = ARCHIVE_LIMITS.chunkMsMax,
  ): AsyncGenerator<Uint8Array> {
    const id = randomUUID();
    try {
      for (let step = 0; ; step += 1) {
        const pull: Message = { type: 'pull', id, step, ...(step === 0 && { opening }) };
        const { chunks, isLast } = await this.#ask(node, pull, replyMsMax);
        yield* chunks;
        if (isLast) return;
      }
    } finally {
      this.#send(node, encode({ type: 'cancel', id, step: 0 }));
    }
  }

  #ask(
    node: NodeId,
    pull: Message,
    replyMsMax: number,
  ): Promise<{ chunks: Uint8Array[]; isLast: boolean }> {
    const { repeatMs, silenceMsMax } = ARCHIVE_LIMITS;
    return new Promise((resolve, reject) => {
      let silentMs = 0;
      let waitedMs = 0;
      const timer = realTime.setInterval(() => {
        silentMs += repeatMs;
        waitedMs += repeatMs;
        if (silentMs < silenceMsMax && waitedMs < replyMsMax) return this.#send(node, encode(pull));
        end();
        const stalled = `no progress for ${waitedMs / 1_000} s: see its log`;
        const silent = 'no answer: it is down, or its release is too old';
        reject(new PeerStreamError(silentMs < silenceMsMax ? stalled : silent));
      }, repeatMs);
      const end = (): void => {
        realTime.clearTimeout(timer);
        this.#reading.delete(pull.id);
      };
      this.#reading.set(pull.id, (reply, bytes) => {
        if (reply.step !== pull.step) return;
        silentMs = 0;
        if (reply.type === 'working') return;
        end();
        if (reply.type === 'error') reject(new PeerStreamError(reply.message, reply.httpStatus));
        if (reply.type !== 'chunks') return;
        let at = 0;
        const chunks = reply.lengths.map((length) => bytes.subarray(at, (at += length)));
        resolve({ chunks, isLast: reply.isLast });
      });
      this.#send(node, encode(pull));
    });
  }

  #onPull(from: NodeId, { id, step, opening }: Extract<Message, { type: 'pull' }>): void {
    const sending = this.#sending.get(id) ?? this.#open(from, id, opening);
    if (sending === undefined) {
      const message = 'the stream is gone: the node has restarted, or waited too long';
      return this.#send(from, encode({ type: 'error', id, step, message }));
    }
    sending.idle.refresh();
    if (step < sending.step) return;
    if (step === sending.step) {
      return this.#send(from, sending.reply ?? encode({ type: 'working', id, step }));
    }
    sending.step = step;
    sending.reply = undefined;
    void replyFrom(sending.chunks, id, step).then((it) => this.#send(from, (sending.reply = it)));
  }

  #open(from: NodeId, id: string, opening: Opening<unknown> | undefined): Sending | undefined {
    if (opening === undefined) return undefined;
    const isOffer = 'offer' in opening;
    const source = isOffer
      ? this.#offers.get(opening.offer)
      : this.#serve(opening.request as Request, from);
    if (isOffer) this.#offers.delete(opening.offer);
    if (source === undefined) return undefined;
    const idle = realTime.setTimeout(() => this.#drop(id), ARCHIVE_LIMITS.idleMsMax).unref();
    const sending = { chunks: source[Symbol.asyncIterator](), idle, step: -1, reply: undefined };
    this.#sending.set(id, sending);
    return sending;
  }

  #drop(id: string): void {
    const sending = this.#sending.get(id);
    this.#sending.delete(id);
    realTime.clearTimeout(sending?.idle);
    // Its reader is gone, so an error has no recipient.
    sending?.chunks.return?.().catch(() => undefined);
  }
}

/** Never rejects. */
async function replyFrom(
  source: AsyncIterator<Uint8Array>,
  id: string,
  step: number,
): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let isLast = false;
  try {
    for (let bytes = 0; bytes < ARCHIVE_LIMITS.replyBytes && !isLast;) {
      const next = await source.next();
      isLast = next.done === true;
      if (next.done === true) continue;
      chunks.push(new Uint8Array(next.value));
      bytes += HEADER_BYTES + next.value.length;
    }
  } catch (error) {
    const { message, httpStatus } = error as PeerStreamError;
    return encode({ type: 'error', id, step, message, httpStatus });
  }
  const lengths = chunks.map(({ length }) => length);
  return encode({ type: 'chunks', id, step, lengths, isLast }, chunks);
}

function encode(message: Message, chunks: readonly Uint8Array[] = []): Uint8Array {
  const json = writeJson(message);
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeInt32BE(PEER_STREAM_KIND, 0);
  header.writeUInt32BE(json.length, 4);
  return Buffer.concat([header, json, ...chunks]);
}
