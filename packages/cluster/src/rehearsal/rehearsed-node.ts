import type { NodeId, Term } from '@bellwether/raft';
import { LogStore, MemoryFileSystem } from '@bellwether/storage';
import { BATCH_ITEM_HEADER_BYTES, COMMAND_HEADER_BYTES, writeItemHeader } from '../command.ts';
import { silenceBoundsFor } from '../detection/limits.ts';
import { ConsensusDriver } from '../driver/driver.ts';
import type { ConnectingDriver } from '../driver/driver-options.ts';
import type { Transport, TransportHandler } from '../transport/transport.ts';
import { statusOf } from '../driver/status.ts';
import { LIMITS } from '../limits.ts';
import { writeCommitted, writeToService } from '../channel/channel-frames.ts';
import type { ConsensusMember } from '../consensus-options.ts';
import type { ToService } from '../messages.ts';
import { raftConfig } from '../channel/raft-config.ts';
import { ByteWriter } from '../wire/bytes.ts';
import { RehearsedTransport } from './rehearsed-transport.ts';
import type { Stage } from './stage.ts';

const { tickMs, heartbeatTicks, electionTicksMin, electionTicksSpread } = LIMITS;
export const TIMING = {
  tickMs,
  heartbeatTicks,
  electionTicksMin,
  electionTicksSpread,
  ...silenceBoundsFor(heartbeatTicks * tickMs),
};
const PAYLOAD_BYTES = 128;
/** Small: all of it is in memory. */
export const LOG_BYTES = { segmentBytes: 64 * 1024, writeBufferBytes: 64 * 1024 };

/** What lies between a driver and its transport. */
type Share = (driver: ConnectingDriver, connect: (to: TransportHandler) => Transport) => Transport;
const UNSHARED: Share = (driver, connect) => connect(driver);

/**
 * A node as in production, but for its disk, its network and its clock; its service takes what it
 * is told.
 */
export class RehearsedNode {
  readonly driver: ConsensusDriver;
  readonly #stage: Stage;
  readonly #log: LogStore;
  readonly #toService = new ByteWriter();
  #transport: RehearsedTransport | undefined;
  #sequence = 0;

  constructor(id: NodeId, members: readonly ConsensusMember[], stage: Stage, share = UNSHARED) {
    this.#stage = stage;
    this.#log = LogStore.open({
      fileSystem: new MemoryFileSystem(stage.later),
      directory: 'rehearsal',
      clusterId: 'rehearsal',
      nodeId: id,
      limits: LOG_BYTES,
    });
    this.driver = new ConsensusDriver({
      config: raftConfig({ id, members, start: 'founds', timing: TIMING }),
      log: this.#log,
      service: {
        deliver: (entries) => {
          this.#toService.reset();
          writeCommitted(this.#toService, entries);
          const { index } = entries.at(-1)!;
          stage.later(() => this.driver.onRequest({ type: 'applied', index, buffers: [] }));
        },
        post: (message) => this.#notify(message),
      },
      clock: stage.newClock(),
      // So that every rehearsal is the same.
      random: () => 0.5,
      incarnation: id,
      detection: TIMING,
      onEvent: (text, note) => this.#say({ type: 'event', text, note }),
      connect: (driver) =>
        share(driver, (handler) => (this.#transport = new RehearsedTransport(id, handler, stage))),
    });
    this.driver.start();
  }

  get isLeader(): boolean {
    return this.driver.core.role === 'leader';
  }

  get term(): Term {
    return this.driver.core.term;
  }

  get isServing(): boolean {
    return this.driver.leadership.isServing;
  }

  connect(peer: RehearsedNode): void {
    this.#transport!.connect(peer.#transport!);
  }

  disconnect(peer: RehearsedNode): void {
    this.#transport!.disconnect(peer.#transport!);
  }

  /** A write of a client of this node. */
  write(): void {
    this.#sequence += 1;
    const batch = batchOf(this.driver.id, this.#sequence);
    this.driver.onRequest({ type: 'commands', batch });
  }

  end(): void {
    this.driver.stop();
    this.#log.close(() => undefined);
    this.#stage.run();
  }

  /** What a running consensus and its service do about it. */
  #notify(message: ToService): void {
    this.#say(message);
    if (message.type === 'leadership') this.#say({ type: 'status', status: statusOf(this.driver) });
    if (message.type !== 'askForAnswer') return;
    this.#stage.later(() => this.driver.onRequest({ type: 'answer' }));
  }

  #say(message: ToService): void {
    this.#toService.reset();
    writeToService(this.#toService, message);
  }
}

/** One command of a node, whose incarnation is its id. */
export function batchOf(origin: NodeId, sequence: number): Uint8Array {
  const batch = new Uint8Array(BATCH_ITEM_HEADER_BYTES + COMMAND_HEADER_BYTES + PAYLOAD_BYTES);
  writeItemHeader(batch, 0, { origin, incarnation: origin, sequence, payloadBytes: PAYLOAD_BYTES });
  return batch;
}
