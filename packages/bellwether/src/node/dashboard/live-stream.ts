import type { ServerResponse } from 'node:http';
import { healthJson, type HealthJson } from '../reports/health-report.ts';
import type { NodeView } from '../../remote/reports/node-view.ts';
import type { Reporter } from '../reports/node-report.ts';
import type { ClusterWatch } from './cluster-watch.ts';
import { DASHBOARD_LIMITS } from './limits.ts';

/** One group on this node. Only a tree records its load. */
export interface LiveSource {
  readonly replica: Reporter;
  readonly clusterLoad?: { local(): { readonly newest: readonly number[] } };
}

/**
 * Live updates as server-sent events. Each is built once for all viewers, and none while there are
 * no viewers. `node` carries this node's view, and `cluster` the answers of all nodes.
 */
export class LiveStream {
  readonly #source: LiveSource;
  readonly #isOpen: () => boolean;
  readonly #cluster: ClusterWatch;
  readonly #viewers = new Set<ServerResponse>();
  #timers: readonly NodeJS.Timeout[] = [];
  /** Sent to a new viewer, so that its page is complete at once. */
  #newestCluster: Buffer | undefined;

  /** @param isOpen false once the group has been removed from this node */
  constructor(source: LiveSource, cluster: ClusterWatch, isOpen: () => boolean) {
    this.#source = source;
    this.#cluster = cluster;
    this.#isOpen = isOpen;
    source.replica.onLeadershipChange(() => this.#onChange());
  }

  /** @param elsewhere set if the viewer has asked for a group that is not open on this node */
  add(response: ServerResponse, elsewhere?: GroupElsewhere): void {
    response.writeHead(200, {
      'Content-Type': 'text/event-stream',
      // Compression middleware would hold events back otherwise.
      'Cache-Control': 'no-store, no-transform',
      'X-Content-Type-Options': 'nosniff',
      // Some proxies would buffer the stream otherwise.
      'X-Accel-Buffering': 'no',
    });
    response.on('close', () => this.#remove(response));
    // A page that loses its node reconnects quickly.
    response.write('retry: 500\n\n');
    if (elsewhere !== undefined) response.write(eventOf('elsewhere', elsewhere));
    response.write(this.#nodeEvent());
    if (this.#newestCluster !== undefined) response.write(this.#newestCluster);
    this.#viewers.add(response);
    if (this.#viewers.size === 1) this.#begin();
  }

  close(): void {
    for (const viewer of this.#viewers) viewer.destroy();
    this.#end();
  }

  #begin(): void {
    const { nodeEveryMs, clusterEveryMs } = DASHBOARD_LIMITS;
    this.#timers = [
      setInterval(() => this.#notifyNode(), nodeEveryMs),
      setInterval(() => void this.#notifyCluster(), clusterEveryMs),
    ];
    void this.#notifyCluster();
    // A page that has just lost the leader may connect before the status names the next one.
    this.#onChange();
  }

  #end(): void {
    for (const timer of this.#timers) clearInterval(timer);
    this.#timers = [];
    this.#newestCluster = undefined;
  }

  #remove(viewer: ServerResponse): void {
    this.#viewers.delete(viewer);
    if (this.#viewers.size === 0) this.#end();
  }

  #onChange(): void {
    if (this.#viewers.size === 0) return;
    for (const delayMs of DASHBOARD_LIMITS.changeUpdateMs) {
      setTimeout(() => this.#notifyNode(), delayMs).unref();
    }
    setTimeout(() => void this.#notifyCluster(), DASHBOARD_LIMITS.changeUpdateMs[0]).unref();
  }

  #notifyNode(): void {
    if (this.#isOpen()) this.#notify(this.#nodeEvent());
    else this.close();
  }

  async #notifyCluster(): Promise<void> {
    const seen = await this.#cluster.look();
    if (seen === undefined || this.#viewers.size === 0) return;
    this.#newestCluster = eventOf('cluster', seen);
    this.#notify(this.#newestCluster);
  }

  #nodeEvent(): Buffer {
    const { replica, clusterLoad } = this.#source;
    const { status, failovers } = replica.report();
    const node: LiveNode = {
      atMs: Date.now(),
      view: replica.view(),
      health: status === undefined ? null : healthJson(status),
      load: clusterLoad?.local().newest ?? [],
      failovers: failovers?.recent.at(-1)?.number ?? 0,
    };
    return eventOf('node', node);
  }

  #notify(event: Buffer): void {
    for (const viewer of this.#viewers) {
      if (viewer.writableLength > DASHBOARD_LIMITS.unsentBytesMax) viewer.destroy();
      else viewer.write(event);
    }
  }
}

function eventOf(name: string, data: object): Buffer {
  return Buffer.from(`event: ${name}\ndata: ${JSON.stringify(data)}\n\n`);
}

/** The event `elsewhere`. The other events of that stream are those of the default group. */
export interface GroupElsewhere {
  readonly group: string;
  /** The nodes that it is assigned to; null if there is no such group. */
  readonly nodes: readonly number[] | null;
}

/** The event `node`. */
export interface LiveNode {
  /** By the node's clock, in ms since 1970. */
  readonly atMs: number;
  readonly view: NodeView;
  /** null while the node is starting. */
  readonly health: HealthJson | null;
  /** The load of the last second: see LOAD_FIELDS. */
  readonly load: readonly number[];
  /** The number of the newest failover that it has seen. */
  readonly failovers: number;
}
