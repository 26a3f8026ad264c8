import type { Socket } from 'node:net';
import { localPath, remotePath } from './forward/route.ts';
import type { Router, Whereabouts } from './forward/router.ts';
import type { Network } from './forward/tunnel-pool.ts';
import { serveTunnel } from './forward/tunnel-server.ts';
import { holderAmong, type Replica, type RunApp } from './shared-state.ts';
import type { Supervisor } from './supervisor.ts';

/** Tells the router where the program is, and serves the other replicas' tunnels. */
export class Forwarding {
  readonly #router: Router;
  readonly #supervisor: Supervisor;
  readonly #network: Network;
  /** The replica of the latest route. */
  #ownerId: string | undefined;

  constructor(app: RunApp, router: Router, supervisor: Supervisor) {
    this.#router = router;
    this.#supervisor = supervisor;
    this.#network = {
      connect: (address, signal) => app.connect(address, { signal }),
      peers: () =>
        supervisor.replicas.flatMap(({ id, address }) => (id !== app.replica.id && address) || []),
    };
  }

  accept(socket: Socket): void {
    serveTunnel(socket, () => this.#supervisor.ports, this.#network);
  }

  update(): void {
    const { replicas } = this.#supervisor;
    if (!replicas.some(({ id }) => id === this.#ownerId)) this.#router.update({ type: 'lost' });
    this.#router.update(this.#whereabouts(replicas));
  }

  #whereabouts(replicas: readonly Replica[]): Whereabouts {
    const holder = holderAmong(replicas);
    const hasSuccessor = replicas.some((it) => it !== holder && !it.isLeaving);
    if (holder?.stage === 'draining' && hasSuccessor) return { type: 'moving' };
    if (holder?.stage !== 'running') return { type: 'paused' };
    const { id, token = 0, address = '' } = holder;
    const { own, ports } = this.#supervisor;
    const path = () =>
      id === own.id ? localPath(ports!) : remotePath(token, address, this.#network);
    this.#ownerId = id;
    return { type: 'running', token, path };
  }
}
