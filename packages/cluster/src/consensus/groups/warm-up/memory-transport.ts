import type { NodeId } from '@bellwether/raft';
import type { Transport, TransportHandler } from '../../../shared/transport/transport.ts';
import { ByteWriter } from '../../../shared/wire/bytes.ts';
import { FrameSplitter } from '../../../shared/wire/frame.ts';
import { readMessage } from '../../../shared/wire/message-codec.ts';
import { PeerFrames } from '../../../shared/wire/peer-frames.ts';
import type { PeerMessage } from '../../../shared/wire/peer-message.ts';
import type { VirtualTime } from './virtual-time.ts';

interface Link {
  readonly to: MemoryTransport;
  readonly queue: PeerMessage[];
}

/** Encodes messages into frames like the TCP transport, but delivers them in memory. */
export class MemoryTransport implements Transport {
  readonly #id: NodeId;
  readonly #handler: TransportHandler;
  readonly #time: VirtualTime;
  readonly #links = new Map<NodeId, Link>();
  readonly #frames = new PeerFrames();
  readonly #writer = new ByteWriter();

  constructor(id: NodeId, handler: TransportHandler, time: VirtualTime) {
    this.#id = id;
    this.#handler = handler;
    this.#time = time;
  }

  /** Connects this end only. */
  connect(peer: MemoryTransport): void {
    this.#links.set(peer.#id, { to: peer, queue: [] });
    this.#handler.onConnected(peer.#id);
  }

  disconnect(peer: MemoryTransport): void {
    this.#links.delete(peer.#id);
    this.#handler.onDisconnected(peer.#id);
  }

  setPeers(): void {
    // The peers never change.
  }

  send(message: PeerMessage): void {
    this.#links.get(message.to)?.queue.push(message);
  }

  flush(): void {
    for (const { to, queue } of this.#links.values()) {
      if (queue.length === 0) continue;
      this.#writer.reset();
      for (const message of queue) this.#frames.write(this.#writer, message);
      queue.length = 0;
      const bytes = new Uint8Array(this.#writer.view());
      this.#time.later(() => to.#read(this.#id, bytes));
    }
    this.#frames.endTurn();
  }

  streamSnapshot(): void {
    throw new Error('the warm-up never sends snapshots');
  }

  isConnected(peer: NodeId): boolean {
    return this.#links.has(peer);
  }

  close(): void {
    this.#links.clear();
  }

  #read(from: NodeId, bytes: Uint8Array): void {
    if (!this.#links.has(from)) return;
    const splitter = new FrameSplitter((body) => {
      const message = readMessage(body, from, this.#id);
      if (message !== undefined) this.#handler.onMessage(message);
    });
    splitter.push(bytes);
  }
}
