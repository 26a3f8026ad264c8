import type { NodeId } from '@bellwether/raft';
import { LIMITS } from '../../shared/limits.ts';
import { ByteWriter } from '../../shared/wire/bytes.ts';
import { beginFrame, endFrame, FrameSplitter } from '../../shared/wire/frame.ts';
import { readMessage, writeMessage } from '../../shared/wire/message-codec.ts';
import type { PeerMessage } from '../../shared/wire/peer-message.ts';
import { ROUTING_LIMITS } from './limits.ts';
import type { Data, Epoch, Run } from './packets.ts';
import { RelayedSnapshots } from './relayed-snapshots.ts';
import type { Relays, RoutingNode } from './routing-node.ts';

/** The first byte of a frame. */
const MESSAGE = 0;
const SNAPSHOT = 1;

export interface CircuitEnd {
  readonly peer: NodeId;
  readonly run: Run;
  readonly relays: Relays;
  readonly epoch: Epoch;
}

/**
 * A connection to a peer through other nodes: a stream of checksummed frames, cut into packets.
 * Nothing is retransmitted. After a lost packet the circuit accepts no more, so the peer is silent
 * and the route is replaced.
 */
export class Circuit {
  readonly end: CircuitEnd;
  readonly snapshots: RelayedSnapshots;
  heardTick: number;
  /** False until the peer's first packet, which takes a round trip through the relays. */
  isAnswered = false;
  readonly #node: RoutingNode;
  readonly #output = new ByteWriter();
  readonly #input = new FrameSplitter((body) => this.#onFrame(body));
  #sentTick: number;
  /** Offsets in the outgoing stream. */
  #sent = 0;
  #acknowledged = 0;
  /** Offsets in the incoming stream. */
  #received = 0;
  #reported = 0;
  #isOpen = true;

  constructor(end: CircuitEnd, node: RoutingNode) {
    this.end = end;
    this.heardTick = node.tick;
    this.#node = node;
    this.#sentTick = node.tick;
    this.#input.areChunksReused = true;
    this.snapshots = new RelayedSnapshots(end.peer, node, {
      write: (writeBody) => this.#write(SNAPSHOT, writeBody),
      hasRoom: () => this.queuedBytes < ROUTING_LIMITS.snapshotWindowBytes,
      flush: () => this.flush(),
    });
  }

  /** Bytes that are on their way, including those in the relays' queues. */
  get queuedBytes(): number {
    return this.#sent + this.#output.length - this.#acknowledged;
  }

  get silentTicks(): number {
    return this.#node.tick - this.heardTick;
  }

  send(message: PeerMessage): void {
    this.#write(MESSAGE, (writer) => writeMessage(writer, message));
  }

  flush(): void {
    const { packetBytesMax } = ROUTING_LIMITS;
    if (this.#output.length === 0) return;
    const bytes = this.#output.view();
    for (let at = 0; at < bytes.length; at += packetBytesMax) {
      this.#transmit(bytes.subarray(at, at + packetBytesMax));
    }
    this.#output.clear(LIMITS.writeBufferKeptBytesMax);
  }

  /** Sends a sign of life, which also acknowledges what has arrived. */
  ping(): void {
    this.#transmit(new Uint8Array(0));
  }

  tick(): void {
    this.snapshots.tick();
    // One tick more than a heartbeat interval, so that heartbeats make pings unnecessary.
    if (this.#node.tick - this.#sentTick > this.#node.ticks.beat) this.ping();
  }

  /** @throws ClusterError PEER_PROTOCOL if the stream is corrupt */
  onData({ offset, acknowledged, bytes }: Data): void {
    if (!this.#isOpen || offset !== this.#received) return;
    this.heardTick = this.#node.tick;
    this.isAnswered = true;
    this.#acknowledged = Math.min(acknowledged, this.#sent);
    this.#received += bytes.length;
    try {
      this.#input.push(bytes);
    } catch (error) {
      this.#isOpen = false;
      throw error;
    }
    if (this.#input.hasPart) this.#node.handler.onPart?.(this.end.peer);
    if (this.#received - this.#reported >= ROUTING_LIMITS.acknowledgeBytes) this.ping();
    this.snapshots.sendChunks();
  }

  close(): void {
    this.#isOpen = false;
    this.snapshots.abort();
  }

  #write(kind: number, writeBody: (writer: ByteWriter) => void): void {
    // No later message may follow one that was dropped.
    if (this.queuedBytes > LIMITS.peerQueueBytesMax) this.#isOpen = false;
    if (!this.#isOpen) return;
    const frame = beginFrame(this.#output);
    this.#output.u8(kind);
    writeBody(this.#output);
    endFrame(this.#output, frame);
  }

  #transmit(bytes: Uint8Array): void {
    const { peer, run, relays, epoch } = this.end;
    this.#node.sendPacket(peer, relays, {
      kind: 'data',
      originRun: this.#node.run,
      targetRun: run,
      epoch,
      offset: this.#sent,
      acknowledged: this.#received,
      bytes,
    });
    this.#sent += bytes.length;
    this.#reported = this.#received;
    this.#sentTick = this.#node.tick;
  }

  #onFrame(body: Uint8Array): void {
    if (!this.#isOpen) return;
    if (body[0] === SNAPSHOT) return this.snapshots.onFrame(body.subarray(1));
    if (body[0] !== MESSAGE) return;
    const message = readMessage(body.subarray(1), this.end.peer, this.#node.id);
    if (message === undefined || message.type === 'Relayed' || message.type === 'LinkReport')
      return;
    this.#node.handler.onMessage(message);
  }
}
