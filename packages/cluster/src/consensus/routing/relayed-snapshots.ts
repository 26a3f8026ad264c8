/*
 * Snapshots in a circuit. Each frame is  kind u8 | stream u32 | body,  and the sender numbers its
 * streams. It sends OFFER, waits for ACCEPTED, and then sends CHUNKs and END, or ABORTED. The
 * receiver ends a stream with INSTALLED or FAILED.
 */
import type { InstallSnapshot, NodeId } from '@bellwether/raft';
import { LIMITS } from '../../shared/limits.ts';
import type { SnapshotOutcome } from '../../shared/transport/snapshot-stream.ts';
import type { SnapshotSink, SnapshotSource } from '../../shared/transport/transport.ts';
import { ByteReader, type ByteWriter } from '../../shared/wire/bytes.ts';
import { readOffer, writeOffer } from '../../shared/wire/handshake.ts';
import type { RoutingNode } from './routing-node.ts';

const OFFER = 1;
const CHUNK = 2;
const END = 3;
const ABORTED = 4;
const ACCEPTED = 5;
const INSTALLED = 6;
const FAILED = 7;

/** The circuit that carries the frames. */
interface Carrier {
  write(writeBody: (writer: ByteWriter) => void): void;
  hasRoom(): boolean;
  flush(): void;
}

interface Outgoing {
  readonly source: SnapshotSource;
  readonly onDone: (outcome: SnapshotOutcome) => void;
  phase: 'offered' | 'sending' | 'sent';
  progressTick: number;
}

/** The snapshots that travel in one circuit, in both directions. They end with it. */
export class RelayedSnapshots {
  readonly #peer: NodeId;
  readonly #node: RoutingNode;
  readonly #carrier: Carrier;
  readonly #outgoing = new Map<number, Outgoing>();
  readonly #incoming = new Map<number, SnapshotSink>();
  #streams = 0;

  constructor(peer: NodeId, node: RoutingNode, carrier: Carrier) {
    this.#peer = peer;
    this.#node = node;
    this.#carrier = carrier;
  }

  send(offer: InstallSnapshot, source: SnapshotSource, onDone: Outgoing['onDone']): void {
    const { index } = offer.snapshot;
    const stream = (this.#streams += 1);
    this.#outgoing.set(stream, { source, onDone, phase: 'offered', progressTick: this.#node.tick });
    this.#write(OFFER, stream, (writer) => writeOffer(writer, offer));
    this.#log('snapshotMoved', `sending snapshot ${index} to node ${this.#peer} through a relay`);
  }

  /** Fills the window, taking the streams in turn. */
  sendChunks(): void {
    for (let isSending = this.#outgoing.size > 0; isSending && this.#carrier.hasRoom();) {
      isSending = false;
      for (const [stream, outgoing] of this.#outgoing) {
        if (outgoing.phase !== 'sending') continue;
        isSending = true;
        this.#sendChunk(stream, outgoing);
      }
    }
  }

  tick(): void {
    const { tick, ticks } = this.#node;
    for (const [stream, { progressTick }] of this.#outgoing) {
      if (tick - progressTick < ticks.of(LIMITS.snapshotStallMsMax)) continue;
      this.#giveUp(stream, `no progress for ${LIMITS.snapshotStallMsMax / 1000} s`);
    }
  }

  onFrame(body: Uint8Array): void {
    const reader = new ByteReader(body);
    const kind = reader.u8();
    const stream = reader.u32();
    const rest = reader.raw(reader.remaining);
    if (kind === OFFER) this.#onOffer(stream, rest);
    else if (kind === CHUNK) this.#receive(stream, (sink) => sink.write(rest));
    else if (kind === END) this.#receive(stream, (sink) => this.#commit(stream, sink));
    else if (kind === ABORTED) this.#discard(stream);
    else if (kind === INSTALLED) this.#finish(stream, 'installed');
    else if (kind === FAILED) this.#finish(stream, 'failed');
    else if (kind === ACCEPTED) this.#onAccepted(stream);
  }

  abort(): void {
    for (const stream of this.#incoming.keys()) this.#discard(stream);
    for (const stream of this.#outgoing.keys()) this.#giveUp(stream, 'the route has changed');
  }

  #onAccepted(stream: number): void {
    const outgoing = this.#outgoing.get(stream);
    if (outgoing?.phase === 'offered') outgoing.phase = 'sending';
  }

  #sendChunk(stream: number, outgoing: Outgoing): void {
    outgoing.progressTick = this.#node.tick;
    try {
      const chunk = outgoing.source.readChunk();
      if (chunk !== undefined) return this.#write(CHUNK, stream, (writer) => writer.raw(chunk));
      outgoing.phase = 'sent';
      this.#write(END, stream);
    } catch (error) {
      this.#giveUp(stream, String(error));
    }
  }

  #giveUp(stream: number, reason: string): void {
    this.#log('snapshotFailed', `snapshot to node ${this.#peer} failed: ${reason}`);
    this.#write(ABORTED, stream);
    this.#finish(stream, 'failed');
  }

  #finish(stream: number, outcome: SnapshotOutcome): void {
    const outgoing = this.#outgoing.get(stream);
    if (outgoing === undefined) return;
    this.#outgoing.delete(stream);
    outgoing.source.close();
    // The route may be changing at this moment.
    this.#node.clock.soon(() => outgoing.onDone(outcome));
  }

  #onOffer(stream: number, bytes: Uint8Array): void {
    const offer = readOffer(bytes, this.#peer, this.#node.id);
    const isNew = offer !== undefined && !this.#incoming.has(stream);
    const sink = isNew ? this.#node.handler.onSnapshot(offer) : undefined;
    if (offer === undefined || sink === undefined) return this.#write(FAILED, stream);
    this.#incoming.set(stream, sink);
    this.#write(ACCEPTED, stream);
    const { index } = offer.snapshot;
    this.#log('snapshotMoved', `receiving snapshot ${index} from node ${this.#peer}`);
  }

  /** A failure of the local disk ends only this stream. */
  #receive(stream: number, take: (sink: SnapshotSink) => void): void {
    const sink = this.#incoming.get(stream);
    if (sink === undefined) return;
    try {
      take(sink);
    } catch (error) {
      this.#log('snapshotFailed', `snapshot from node ${this.#peer} failed: ${String(error)}`);
      this.#discard(stream);
      this.#write(FAILED, stream);
    }
  }

  #commit(stream: number, sink: SnapshotSink): void {
    this.#incoming.delete(stream);
    sink.commit((error) => {
      this.#write(error === undefined ? INSTALLED : FAILED, stream);
    });
  }

  #discard(stream: number): void {
    const sink = this.#incoming.get(stream);
    this.#incoming.delete(stream);
    sink?.abort();
  }

  #write(kind: number, stream: number, writeBody?: (writer: ByteWriter) => void): void {
    this.#carrier.write((writer) => {
      writer.u8(kind);
      writer.u32(stream);
      writeBody?.(writer);
    });
    this.#carrier.flush();
  }

  #log(event: 'snapshotMoved' | 'snapshotFailed', text: string): void {
    this.#node.onEvent(text, { event, peer: this.#peer });
  }
}
