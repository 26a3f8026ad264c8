import type { Socket } from 'node:net';
import { decodeRecord } from '../../objects/app-znodes.ts';
import { FORWARD_LIMITS } from '../limits.ts';
import type { ConnectionBudget } from './connection-budget.ts';
import type { Destination, ProgramPorts } from './program-ports.ts';
import { noteOwnAddress } from './remote-clients.ts';
import { splice } from './splice.ts';
import { FRAME, Tunnel } from './tunnel.ts';
import type { Network } from './tunnel-pool.ts';

export interface OpenRequest extends Destination {
  readonly token: number;
  /** The id of the replica that asks. */
  readonly from: string;
}

export interface TunnelServerParts {
  /** The ports of the instance that runs here, if any. */
  readonly current: () => ProgramPorts | undefined;
  readonly network: Network;
  readonly budget: ConnectionBudget;
}

/** The accepting end of the tunnels from other replicas. */
export class TunnelServer {
  readonly #parts: TunnelServerParts;
  readonly #origins = new Map<Socket, string>();

  constructor(parts: TunnelServerParts) {
    this.#parts = parts;
  }

  accept(socket: Socket): void {
    noteOwnAddress(socket);
    const tunnel = new Tunnel(socket);
    let markEndless: (() => void) | undefined;
    const refuse = (error: Error): void => void tunnel.send(FRAME.refuse, error.message);
    socket.once('close', () => this.#origins.delete(socket));
    tunnel.onControl = (type, body) => {
      if (type === FRAME.open) this.#open(tunnel, body, (it) => (markEndless = it)).catch(refuse);
      else if (type === FRAME.relay) this.#relay(tunnel, body).catch(refuse);
      else if (type === FRAME.ping) tunnel.send(FRAME.accept);
      else if (type === FRAME.endless) markEndless?.();
      else refuse(new Error('the active replica has an older release of Bellwether'));
    };
  }

  /** A lost machine closes none of its connections, and a drain would wait for them. */
  onLeft(replicaId: string): void {
    for (const [socket, origin] of this.#origins) if (origin === replicaId) socket.destroy();
  }

  async #open(tunnel: Tunnel, body: string, onOpen: (markEndless: () => void) => void) {
    const request = decodeRecord<OpenRequest>(Buffer.from(body)) as OpenRequest | undefined;
    const ports = this.#parts.current();
    if (ports === undefined || ports.token !== request?.token)
      throw new Error('the program has stopped');
    const dial = new AbortController();
    const timer = setTimeout(() => dial.abort(), FORWARD_LIMITS.dialMsMax);
    const program = await ports.connect(request, dial.signal).finally(() => clearTimeout(timer));
    if (tunnel.socket.destroyed) return void program.destroy();
    if (!this.#parts.budget.admit(program)) throw new Error('the active replica is full');
    this.#origins.set(tunnel.socket, request.from);
    onOpen(() => ports.markEndless(program));
    tunnel.send(FRAME.accept);
    splice(tunnel.begin(), program);
  }

  async #relay(tunnel: Tunnel, address: string): Promise<void> {
    const signal = AbortSignal.timeout(FORWARD_LIMITS.dialMsMax);
    const onward = await this.#parts.network.connect(address, signal);
    tunnel.send(FRAME.accept);
    splice(tunnel.detach(), onward);
  }
}
