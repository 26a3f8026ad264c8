import type { Socket } from 'node:net';
import type { ConnectionBudget } from './forward/connection-budget.ts';
import { localPath, remotePath } from './forward/route.ts';
import type { Router, Whereabouts } from './forward/router.ts';
import type { Network } from './forward/tunnel-pool.ts';
import { TunnelServer } from './forward/tunnel-server.ts';
import { holderAmong, type Replica, type RunApp } from './shared-state.ts';
import type { Supervisor } from './supervisor.ts';

/** Tells the router where the program is, and serves the other replicas' tunnels. */
export class Forwarding {
  readonly #router: Router;
  readonly #supervisor: Supervisor;
  readonly #network: Network;
  readonly #tunnels: TunnelServer;
  /** The replica of the latest route, as it was then. */
  #owner: Replica | undefined;

  constructor(app: RunApp, router: Router, supervisor: Supervisor, budget: ConnectionBudget) {
    const network: Network = {
      connect: (address, signal) => app.connect(address, { signal }),
      peers: () =>
        supervisor.replicas.flatMap(({ id, address }) => (id !== app.replica.id && address) || []),
    };
    this.#router = router;
    this.#supervisor = supervisor;
    this.#network = network;
    this.#tunnels = new TunnelServer({ current: () => supervisor.ports, network, budget });
    app.members.on('leave', ({ id }) => this.#tunnels.onLeft(id));
  }

  accept(socket: Socket): void {
    this.#tunnels.accept(socket);
  }

  update(): void {
    const { replicas } = this.#supervisor;
    const owner = replicas.find(({ id }) => id === this.#owner?.id);
    if (this.#owner !== undefined && owner?.token !== this.#owner.token) {
      this.#router.update({ type: owner === undefined ? 'lost' : 'ended' });
      this.#owner = undefined;
    }
    this.#router.update(this.#whereabouts(replicas));
  }

  #whereabouts(replicas: readonly Replica[]): Whereabouts {
    const holder = holderAmong(replicas);
    const hasSuccessor = replicas.some((it) => it !== holder && !it.isLeaving);
    if (holder?.stage === 'draining' && hasSuccessor) return { type: 'moving' };
    if (holder?.stage !== 'running') return { type: 'closing' };
    const { id, token = 0, address = '', isSettling } = holder;
    const { own, ports } = this.#supervisor;
    const path = () =>
      id === own.id
        ? localPath(ports!)
        : remotePath({ token, from: own.id }, address, this.#network);
    this.#owner = holder;
    // A replica that has not seen the first drain must close its connections all the same.
    return { type: 'running', key: `${token} ${isSettling}`, path };
  }
}
