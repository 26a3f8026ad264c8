import type { Socket } from 'node:net';
import { plainAddress } from '../../common/addresses.ts';
import type { ClaimSlot } from '../../node/resources/client-slots.ts';
import type { NodeResources } from '../../node/resources/node-resources.ts';
import { SessionlessSockets, SPARE_CONNECTIONS } from '../../node/resources/sessionless-sockets.ts';
import type { ReachedLimit } from '../../remote/reports/quota-view.ts';
import type { ZookeeperServerOptions } from '../zookeeper-server-options.ts';
import type { ClientSocket } from './client-socket.ts';
import type { ServerStats } from './server-stats.ts';

export interface ConnectionLimitsParts {
  readonly options: Pick<ZookeeperServerOptions, 'settings' | 'log' | 'nowMs'>;
  readonly stats: ServerStats;
  readonly resources: Pick<NodeResources, 'slots' | 'reachedLimits'>;
}

/** Enforces the configured limits on one group's connections, in total and per address. */
export class ConnectionLimits {
  readonly #parts: ConnectionLimitsParts;
  readonly #total: ReachedLimit;
  readonly #perAddress: ReachedLimit;
  /** Connections beyond a limit. They are not counted, and may only send a four-letter word. */
  readonly #spare: SessionlessSockets;
  readonly #countByAddress = new Map<string, number>();
  /** Addresses that have exceeded their limit, and have closed no connection since. */
  readonly #fullAddresses = new Set<string>();
  #count = 0;

  constructor(parts: ConnectionLimitsParts) {
    const { limits, groupName: group } = parts.options.settings;
    const limitOf = (setting: ReachedLimit['setting']) => ({
      setting,
      max: limits[setting],
      group,
    });
    this.#parts = parts;
    this.#total = limitOf('connectionsMax');
    this.#perAddress = limitOf('connectionsPerAddressMax');
    this.#spare = new SessionlessSockets(parts.options.nowMs);
  }

  /** For a connection to a port. Returns undefined if it has been closed. */
  admit(socket: Socket): ClaimSlot | undefined {
    const { stats, resources } = this.#parts;
    // The client may already have disconnected.
    if (socket.remoteAddress === undefined) return void socket.destroy();
    const isCounted = this.#tryCount(socket, socket.remoteAddress);
    if (!isCounted) this.#spare.add(socket);
    if (this.#spare.size > SPARE_CONNECTIONS) {
      stats.connectionsRejected++;
      this.#spare.closeOne();
    }
    if (socket.destroyed) return undefined;
    const claimSlot = resources.slots.add(socket);
    return socket.destroyed ? undefined : () => isCounted && claimSlot();
  }

  /** For a connection within this process. Returns false if it has been closed. */
  admitLocal(socket: ClientSocket): boolean {
    const address = socket.remoteAddress;
    if (address !== undefined && this.#tryCount(socket, address)) return true;
    if (address !== undefined) this.#parts.stats.connectionsRejected++;
    socket.on('error', () => undefined);
    socket.destroy();
    return false;
  }

  /** A rejection is logged in ZooKeeper's wording, which alerts search for. */
  #tryCount(socket: ClientSocket, address: string): boolean {
    const { log } = this.#parts.options;
    const { reachedLimits } = this.#parts.resources;
    if (isAt(this.#total, this.#count)) {
      reachedLimits.add(this.#total);
      const text = `Too many connections max allowed is ${this.#total.max}`;
      log.event('tooManyConnectionsInAll', text);
      return false;
    }
    const count = this.#countByAddress.get(address) ?? 0;
    if (isAt(this.#perAddress, count)) {
      reachedLimits.add(this.#perAddress);
      this.#fullAddresses.add(address);
      const plain = plainAddress(address);
      const text = `Too many connections from /${plain} - max is ${this.#perAddress.max}`;
      log.event('tooManyConnections', text, { address: plain });
      return false;
    }
    this.#count += 1;
    this.#countByAddress.set(address, count + 1);
    socket.on('close', () => this.#onClosed(address));
    return true;
  }

  #onClosed(address: string): void {
    const { reachedLimits } = this.#parts.resources;
    const count = (this.#countByAddress.get(address) ?? 0) - 1;
    this.#count -= 1;
    if (count === 0) this.#countByAddress.delete(address);
    else this.#countByAddress.set(address, count);
    reachedLimits.delete(this.#total);
    this.#fullAddresses.delete(address);
    if (this.#fullAddresses.size === 0) reachedLimits.delete(this.#perAddress);
  }
}

/** A maximum of 0 means unlimited. */
const isAt = ({ max }: ReachedLimit, count: number): boolean => max > 0 && count >= max;
