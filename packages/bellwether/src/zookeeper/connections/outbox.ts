import { DirectOutput } from '@bellwether/cluster/internal';
import type { JuteWriter } from '@bellwether/protocol';
import { SERVER_LIMITS } from '../limits.ts';
import type { ClientSocket } from './client-socket.ts';
import type { LongReplies, LongReply, PartSender } from './long-replies.ts';
import type { OutputBuffers } from './output-buffers.ts';
import type { ServerStats } from './server-stats.ts';

/** A frame begins with its length. */
const LENGTH_BYTES = 4;
/** How many times its own length a reply may keep in memory while it is sent. */
const SLACK_FACTOR = 4;

/** What an outbox tells its connection. */
export interface OutboxEvents {
  /** The client does not take what there is; `onTaken` comes when it has. */
  onFull(): void;
  onTaken(): void;
  /** It has not taken more than anybody may leave here. */
  onOverflow(): void;
}

/**
 * What is on its way to a client, in order. Replies and events are collected during a turn and go
 * out with one write. Behind a long reply, which is made while the client takes it, they wait for
 * its end.
 */
export class Outbox implements PartSender {
  readonly #socket: ClientSocket;
  readonly #direct: DirectOutput;
  readonly #buffers: OutputBuffers;
  readonly #longReplies: LongReplies;
  readonly #events: OutboxEvents;
  readonly #stats: ServerStats;
  #output: JuteWriter | undefined;
  /** Where in `#output` the frame begins that is written next. */
  #frameStart = 0;
  /** The one that is being sent, and what waits behind it, but for `#output`, which comes last. */
  #long: LongReply | undefined;
  #longBytes = 0;
  #behind: (JuteWriter | LongReply)[] = [];
  /** Told by `end`: the last words, then the end. */
  #lastWords: string | undefined;
  #isWaitingForDrain = false;
  /**
   * Bytes that the socket was given, and what the client had taken of them when that was last
   * asked.
   */
  #givenBytes = 0;
  #takenBytesSeen = 0;

  constructor(options: {
    readonly socket: ClientSocket;
    readonly buffers: OutputBuffers;
    readonly longReplies: LongReplies;
    readonly events: OutboxEvents;
    readonly stats: ServerStats;
  }) {
    this.#socket = options.socket;
    this.#direct = new DirectOutput(options.socket);
    this.#buffers = options.buffers;
    this.#longReplies = options.longReplies;
    this.#events = options.events;
    this.#stats = options.stats;
  }

  /** Replies go here; they are sent at the end of the turn. */
  get output(): JuteWriter {
    return (this.#output ??= this.#buffers.take(this));
  }

  /** Kept in memory until the client takes more. */
  get unsentBytes(): number {
    return this.#socket.writableLength + this.#behindBytes() + (this.#long?.heldBytes ?? 0);
  }

  /** Whether the client has taken something since this was last asked. */
  hasMoved(): boolean {
    const before = this.#takenBytesSeen;
    this.#takenBytesSeen = this.#givenBytes - this.#socket.writableLength;
    return this.#takenBytesSeen > before;
  }

  /** Bytes in `output` that belong to no complete frame. */
  get frameBytes(): number {
    return (this.#output?.length ?? 0) - this.#frameStart;
  }

  /** What was written of a frame is taken back: it can't be finished. */
  takeFrameBack(): void {
    this.#output?.truncate(this.#frameStart);
  }

  /**
   * A frame in `output` is complete. What has come together is sent early when it is much, so that
   * a client that does not take it is noticed within the turn.
   */
  onFrameWritten(): void {
    const length = this.#output?.length ?? 0;
    this.#stats.packetsSent++;
    this.#stats.bytesSent += length - this.#frameStart;
    this.#frameStart = length;
    if (length > SERVER_LIMITS.outputFlushBytes) this.flush();
  }

  /** Sends what was collected, as one write. */
  flush(): void {
    const output = this.#output;
    if (output === undefined) return;
    if (this.#long !== undefined && this.#socket.writable) return this.#checkBehind();
    this.#forgetOutput();
    if (!this.#socket.writable || output.length === 0) return this.#buffers.release(output);
    const unsentBytes = this.#socket.writableLength;
    this.#send(output);
    if (unsentBytes > SERVER_LIMITS.outputBytesMax) this.#events.onOverflow();
    else if (this.#socket.writableLength > SERVER_LIMITS.outputPauseBytes) this.#events.onFull();
  }

  /** Sends a reply part by part, behind all that was collected before. */
  sendLong(reply: LongReply): void {
    if (this.#long === undefined) {
      this.flush();
      this.#begin(reply);
      return this.#events.onFull();
    }
    if (this.#output !== undefined) this.#behind.push(this.#output);
    this.#forgetOutput();
    this.#behind.push(reply);
    this.#checkBehind();
  }

  sendPart(): void {
    if (!this.#socket.writable) this.drop();
    const reply = this.#long;
    if (reply === undefined) return;
    const output = this.#buffers.lend();
    const outcome = reply.writePart(output);
    this.#longBytes += output.length;
    if (output.length > 0) this.#send(output);
    else this.#buffers.release(output);
    if (outcome === 'done') return this.#onLongSent(reply);
    this.#isWaitingForDrain = this.#socket.writableLength > SERVER_LIMITS.longReplyUnsentBytes;
    if (!this.#isWaitingForDrain) this.#longReplies.queue(this);
  }

  /** The socket has nothing more to send. */
  onDrain(): void {
    if (this.#long === undefined) return this.#events.onTaken();
    if (!this.#isWaitingForDrain) return;
    this.#isWaitingForDrain = false;
    this.#longReplies.queue(this);
  }

  /** Ends the connection behind all that waits, and a text. */
  end(text: string): void {
    this.#lastWords = text;
    if (this.#long === undefined) this.#endNow(text);
  }

  /** Nothing can be sent any more. */
  drop(): void {
    this.#long?.release();
    for (const each of this.#behind) if (isLong(each)) each.release();
    this.#long = undefined;
    this.#behind = [];
    this.flush();
  }

  #forgetOutput(): void {
    this.#output = undefined;
    this.#frameStart = 0;
  }

  #begin(reply: LongReply): void {
    this.#long = reply;
    this.#longBytes = 0;
    this.#longReplies.queue(this);
  }

  #onLongSent(reply: LongReply): void {
    reply.release();
    this.#long = undefined;
    this.#stats.packetsSent++;
    this.#stats.bytesSent += this.#longBytes;
    this.#stats.replyBytes.add(this.#longBytes - LENGTH_BYTES);
    for (let next = this.#behind.shift(); next !== undefined; next = this.#behind.shift()) {
      if (isLong(next)) return this.#begin(next);
      this.#send(next);
    }
    this.flush();
    if (this.#lastWords !== undefined) return this.#endNow(this.#lastWords);
    // Else it is told when the socket is empty.
    if (this.#socket.writableLength <= SERVER_LIMITS.outputPauseBytes) this.#events.onTaken();
  }

  #endNow(text: string): void {
    if (text === '') this.#socket.end();
    else this.#socket.end(text);
  }

  /**
   * What fills its buffer is sent from there; of what does not, a client that waits keeps a copy.
   */
  #send(output: JuteWriter): void {
    this.#givenBytes += output.length;
    const bytes = output.view();
    const taken = this.#direct.write(bytes);
    if (taken === bytes.length) return this.#buffers.release(output);
    const rest = bytes.subarray(taken);
    if (rest.length * SLACK_FACTOR < output.capacity) {
      this.#socket.write(Buffer.from(rest));
      return this.#buffers.release(output);
    }
    this.#socket.write(rest, () => this.#buffers.release(output));
  }

  #checkBehind(): void {
    if (this.#behindBytes() > SERVER_LIMITS.outputBytesMax) this.#events.onOverflow();
  }

  #behindBytes(): number {
    if (this.#long === undefined) return 0;
    let bytes = this.#output?.length ?? 0;
    for (const each of this.#behind) bytes += isLong(each) ? each.heldBytes : each.length;
    return bytes;
  }
}

function isLong(each: JuteWriter | LongReply): each is LongReply {
  return 'writePart' in each;
}
