import type { ServerResponse } from 'node:http';
import { Refusal } from '../../common/refusal.ts';
import { healthJson, type HealthJson } from '../../node/reports/health-report.ts';
import type { NodeView } from '../../remote/reports/node-view.ts';
import type { Inspection } from '../reports/inspection.ts';
import type { ClusterWatch } from './cluster-watch.ts';
import { DASHBOARD_LIMITS } from './limits.ts';
import type { LoadHistory } from './load-history.ts';

/**
 * Live updates as server-sent events. Each is built once for all viewers, and none while there are
 * no viewers. `node` carries this node's view, and `cluster` the answers of all nodes.
 */
export class LiveStream {
  readonly #inspection: Inspection;
  readonly #load: LoadHistory;
  readonly #cluster: ClusterWatch;
  readonly #viewers = new Set<ServerResponse>();
  #timers: readonly NodeJS.Timeout[] = [];
  /** Sent to a new viewer, so that its page is complete at once. */
  #newestCluster: Buffer | undefined;

  constructor(inspection: Inspection, load: LoadHistory, cluster: ClusterWatch) {
    this.#inspection = inspection;
    this.#load = load;
    this.#cluster = cluster;
    inspection.replica.onLeadershipChange(() => this.#onChange());
  }

  /** @throws Refusal when there are too many viewers */
  add(response: ServerResponse): void {
    if (this.#viewers.size >= DASHBOARD_LIMITS.viewersMax) {
      throw new Refusal(
        503,
        `${this.#viewers.size} dashboards are already open on this node: close some`,
      );
    }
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
      setInterval(() => this.#notify(this.#nodeEvent()), nodeEveryMs),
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
      setTimeout(() => this.#notify(this.#nodeEvent()), delayMs).unref();
    }
    setTimeout(() => void this.#notifyCluster(), DASHBOARD_LIMITS.changeUpdateMs[0]).unref();
  }

  async #notifyCluster(): Promise<void> {
    const seen = await this.#cluster.look();
    if (seen === undefined || this.#viewers.size === 0) return;
    this.#newestCluster = eventOf('cluster', seen);
    this.#notify(this.#newestCluster);
  }

  #nodeEvent(): Buffer {
    const { replica } = this.#inspection;
    const { status, failovers } = replica.report();
    const node: LiveNode = {
      atMs: Date.now(),
      view: replica.view(),
      health: status === undefined ? null : healthJson(status),
      load: this.#load.newest,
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

/* The dashboard's package declares the same messages in src/dashboard/link/messages.ts. */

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
