import { DirectOutput } from '@bellwether/cluster/internal';
import type { JuteWriter } from '@bellwether/protocol';
import { SERVER_LIMITS } from '../limits.ts';
import type { ClientSocket } from './client-socket.ts';
import type { LongReplies, LongReply, PartSender } from './long-replies.ts';
import type { OutputBuffers } from './output-buffers.ts';
import type { ServerStats } from './server-stats.ts';

/** A frame begins with its length. */
const LENGTH_BYTES = 4;
/** A pending write may keep a buffer of up to this many times its own length. */
const SLACK_FACTOR = 4;

export interface OutboxEvents {
  /** The client is not reading. `onTaken` follows when it has caught up. */
  onFull(): void;
  onTaken(): void;
  /** The unsent output exceeds its limit. */
  onOverflow(): void;
  /** The unsent output has grown by up to `bytes`. */
  onBuffered(bytes: number): void;
}

/**
 * A client's pending output, in order. Replies and events are collected during a turn and sent with
 * one write. Those that follow a long reply wait until it has been sent.
 */
export class Outbox implements PartSender {
  readonly #socket: ClientSocket;
  readonly #direct: DirectOutput;
  readonly #buffers: OutputBuffers;
  readonly #longReplies: LongReplies;
  readonly #events: OutboxEvents;
  readonly #stats: ServerStats;
  #output: JuteWriter | undefined;
  /** The offset in `#output` of the frame being written. */
  #frameStart = 0;
  /** The long reply being sent, and the output queued after it. `#output` comes last. */
  #long: LongReply | undefined;
  #longBytes = 0;
  #queued: (JuteWriter | LongReply)[] = [];
  /** Set by `end`: the text to send before closing. */
  #finalText: string | undefined;
  #isWaitingForDrain = false;
  /** The bytes given to the socket, and those that it had sent at the last `hasMoved`. */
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

  /** Replies are written here, and sent at the end of the turn. */
  get output(): JuteWriter {
    return (this.#output ??= this.#buffers.take(this));
  }

  /** The bytes held in memory until the client reads more. */
  get unsentBytes(): number {
    return this.#socket.writableLength + this.#queuedBytes() + (this.#long?.heldBytes ?? 0);
  }

  /** Whether the client has read anything since the last call. */
  hasMoved(): boolean {
    const before = this.#takenBytesSeen;
    this.#takenBytesSeen = this.#givenBytes - this.#socket.writableLength;
    return this.#takenBytesSeen > before;
  }

  /** The bytes of the incomplete frame in `output`. */
  get frameBytes(): number {
    return (this.#output?.length ?? 0) - this.#frameStart;
  }

  /** Discards a partly written frame. */
  takeFrameBack(): void {
    this.#output?.truncate(this.#frameStart);
  }

  /**
   * Completes the frame in `output`. Large output is sent early, so that a client that does not
   * read is noticed within the turn.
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
    if (this.#long !== undefined && this.#socket.writable) return this.#checkQueued();
    this.#forgetOutput();
    if (!this.#socket.writable || output.length === 0) return this.#buffers.release(output);
    const unsentBytes = this.#socket.writableLength;
    this.#send(output);
    if (unsentBytes > SERVER_LIMITS.outputBytesMax) this.#events.onOverflow();
    else if (this.#socket.writableLength > SERVER_LIMITS.outputPauseBytes) this.#events.onFull();
    const grownBytes = this.#socket.writableLength - unsentBytes;
    if (grownBytes > 0) this.#events.onBuffered(grownBytes);
  }

  /** Sends a reply in parts, after the output collected so far. */
  sendLong(reply: LongReply): void {
    if (this.#long === undefined) {
      this.flush();
      this.#begin(reply);
      this.#events.onFull();
      return this.#events.onBuffered(reply.heldBytes + SERVER_LIMITS.longReplyUnsentBytes);
    }
    if (this.#output !== undefined) this.#queued.push(this.#output);
    this.#forgetOutput();
    this.#queued.push(reply);
    this.#checkQueued();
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

  /** The socket has sent everything. */
  onDrain(): void {
    if (this.#long === undefined) return this.#events.onTaken();
    if (!this.#isWaitingForDrain) return;
    this.#isWaitingForDrain = false;
    this.#longReplies.queue(this);
  }

  /** Closes the connection after the pending output and `text`. */
  end(text: string): void {
    this.#finalText = text;
    if (this.#long === undefined) this.#endNow(text);
  }

  /** Discards the pending output, because the socket is closed. */
  drop(): void {
    this.#long?.release();
    for (const each of this.#queued) if (isLong(each)) each.release();
    this.#long = undefined;
    this.#queued = [];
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
    for (let next = this.#queued.shift(); next !== undefined; next = this.#queued.shift()) {
      if (isLong(next)) return this.#begin(next);
      this.#send(next);
    }
    this.flush();
    if (this.#finalText !== undefined) return this.#endNow(this.#finalText);
    // Otherwise `onDrain` reports it.
    if (this.#socket.writableLength <= SERVER_LIMITS.outputPauseBytes) this.#events.onTaken();
  }

  #endNow(text: string): void {
    if (text === '') this.#socket.end();
    else this.#socket.end(text);
  }

  /**
   * An unsent rest that fills most of its buffer is sent from there; a small one is copied, to free
   * the buffer.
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

  #checkQueued(): void {
    if (this.#queuedBytes() > SERVER_LIMITS.outputBytesMax) this.#events.onOverflow();
  }

  #queuedBytes(): number {
    if (this.#long === undefined) return 0;
    let bytes = this.#output?.length ?? 0;
    for (const each of this.#queued) bytes += isLong(each) ? each.heldBytes : each.length;
    return bytes;
  }
}

function isLong(each: JuteWriter | LongReply): each is LongReply {
  return 'writePart' in each;
}
