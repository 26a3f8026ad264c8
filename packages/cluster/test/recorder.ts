import type { NodeId } from '@bellwether/raft';
import type { SnapshotSink, TransportHandler } from '../src/shared/transport/transport.ts';
import type { PeerMessage } from '../src/shared/wire/peer-message.ts';
import type { Signal } from './support.ts';

/** Records a transport's events. */
export class Recorder implements TransportHandler {
  readonly messages: PeerMessage[] = [];
  readonly connections: string[] = [];
  parts = 0;
  sink: SnapshotSink | undefined;
  /** Nodes that are accepted without being peers. */
  guests: readonly NodeId[] = [];
  readonly #signal: Signal;

  constructor(signal: Signal) {
    this.#signal = signal;
  }

  onMessage(message: PeerMessage): void {
    this.messages.push(message);
    this.#signal.changed();
  }

  onPart(): void {
    this.parts++;
  }

  onConnected(peer: NodeId): void {
    this.connections.push(`+${peer}`);
    this.#signal.changed();
  }

  onDisconnected(peer: NodeId): void {
    this.connections.push(`-${peer}`);
    this.#signal.changed();
  }

  mayBeMember(nonMember: NodeId): boolean {
    return this.guests.includes(nonMember);
  }

  onSnapshot(): SnapshotSink | undefined {
    return this.sink;
  }
}
