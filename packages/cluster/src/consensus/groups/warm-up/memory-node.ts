import type { NodeId } from '@bellwether/raft';
import { LogStore, MemoryFileSystem } from '@bellwether/storage';
import { silenceBoundsFor } from '../../../shared/detection/limits.ts';
import { ConsensusDriver } from '../../driver/driver.ts';
import type { ConnectingDriver } from '../../driver/driver-options.ts';
import type { Transport, TransportHandler } from '../../../shared/transport/transport.ts';
import { LIMITS } from '../../../shared/limits.ts';
import type { ConsensusMember } from '../../../shared/consensus-options.ts';
import { raftConfig } from '../../channel/raft-config.ts';
import { MemoryTransport } from './memory-transport.ts';
import type { VirtualTime } from './virtual-time.ts';

const { tickMs, heartbeatTicks, electionTicksMin, electionTicksSpread } = LIMITS;
export const TIMING = {
  tickMs,
  heartbeatTicks,
  electionTicksMin,
  electionTicksSpread,
  ...silenceBoundsFor(heartbeatTicks * tickMs),
};
/** Small, because the whole log is in memory. */
export const LOG_BYTES = { segmentBytes: 64 * 1024, writeBufferBytes: 64 * 1024 };

/** Connects a driver to its transport, which the node's groups share. */
type Share = (driver: ConnectingDriver, connect: (to: TransportHandler) => Transport) => Transport;
type Request = Parameters<ConsensusDriver['onRequest']>[0];

/** The production driver on an in-memory disk, network and clock. Its service applies nothing. */
export class MemoryNode {
  readonly driver: ConsensusDriver;
  #transport: MemoryTransport | undefined;

  constructor(id: NodeId, members: readonly ConsensusMember[], time: VirtualTime, share: Share) {
    const answer = (request: Request): void => time.later(() => this.driver.onRequest(request));
    const log = LogStore.open({
      fileSystem: new MemoryFileSystem(time.later),
      directory: 'warm-up',
      clusterId: 'warm-up',
      nodeId: id,
      limits: LOG_BYTES,
    });
    this.driver = new ConsensusDriver({
      config: raftConfig({ id, members, start: 'founds', timing: TIMING }),
      log,
      service: {
        deliver: (entries) =>
          answer({ type: 'applied', index: entries.at(-1)!.index, buffers: [] }),
        post: ({ type }) => {
          if (type === 'askForAnswer') answer({ type: 'answer' });
        },
      },
      clock: time.clock,
      // Makes every run the same.
      random: () => 0.5,
      incarnation: id,
      detection: TIMING,
      onEvent: () => undefined,
      connect: (driver) =>
        share(driver, (handler) => (this.#transport = new MemoryTransport(id, handler, time))),
    });
    this.driver.start();
  }

  connect(peer: MemoryNode): void {
    this.#transport!.connect(peer.#transport!);
  }

  disconnect(peer: MemoryNode): void {
    this.#transport!.disconnect(peer.#transport!);
  }
}
