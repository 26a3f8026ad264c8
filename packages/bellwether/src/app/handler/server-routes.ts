import { existsSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Refusal } from '../../common/refusal.ts';
import type { Exchange } from '../../node/http/http-listener.ts';
import { NODE_METRICS } from '../../node/metrics/node-metrics.ts';
import { prometheusText } from '../../node/metrics/prometheus-text.ts';
import { type PeerViews, peerViews } from '../../node/peer-views.ts';
import type { Replica } from '../../node/replica.ts';
import type { Dashboard } from '../../zookeeper/dashboard/dashboard.ts';
import type { Predict } from '../../zookeeper/dashboard/outlook.ts';
import { ZOOKEEPER_GAUGES } from '../../zookeeper/metrics/zookeeper-gauges.ts';
import type { ZookeeperServer } from '../../zookeeper/zookeeper-server.ts';
import type { ServerParts } from '../embedded/server-parts.ts';

const NO_PAGES =
  "the dashboard's pages are files of the package bellwether, which this program cannot find: " +
  'if it is bundled, install the package next to the bundle';

/** The metrics and the dashboard of one embedded server. */
export class ServerRoutes {
  readonly #replica: Replica<ZookeeperServer>;
  readonly #views: PeerViews;
  readonly #allowChanges: boolean;
  /** Loaded on first use. */
  #dashboard: Promise<Dashboard> | undefined;
  #isClosed = false;

  constructor({ node: { defaultGroup: replica }, settings }: ServerParts) {
    this.#replica = replica;
    this.#views = peerViews(replica);
    this.#allowChanges = settings.dashboard?.allowChanges === true;
  }

  /** A server's own metrics and ZooKeeper's gauges, whose bare names could be the application's. */
  metrics(): string {
    const report = this.#replica.report();
    const ofTree = this.#replica.service.inspection.report(report);
    return (
      prometheusText(NODE_METRICS, report, '') +
      prometheusText(ZOOKEEPER_GAUGES, ofTree, 'bellwether_server_')
    );
  }

  /** @throws Refusal */
  async serveDashboard(exchange: Exchange): Promise<void> {
    const dashboard = await (this.#dashboard ??= this.#load());
    if (this.#isClosed) throw new Refusal(503, 'this replica is stopping');
    await dashboard.serve(exchange);
  }

  close(): void {
    this.#isClosed = true;
    this.#dashboard?.then((dashboard) => dashboard.close()).catch(() => undefined);
  }

  async #load(): Promise<Dashboard> {
    const pagesDirectory = findPages();
    if (pagesDirectory === undefined) throw new Refusal(501, NO_PAGES);
    const [{ Dashboard }, { observePeers }] = await Promise.all([
      import('../../zookeeper/dashboard/dashboard.ts'),
      import('./observe-peers.ts'),
    ]);
    return new Dashboard(this.#replica.service, predict, {
      pagesDirectory,
      observe: (replica, timeoutMs) => observePeers(replica, this.#views, timeoutMs),
      embedding: { allowChanges: this.#allowChanges },
    });
  }
}

const predict: Predict = async (node) => {
  const { predictFor } = await import('../../tools/plan/predict.ts');
  return predictFor(node);
};

/** A bundled module does not know where it came from, so the search starts at the program. */
function findPages(): string | undefined {
  for (const start of [process.argv[1], join(process.cwd(), 'package.json')]) {
    try {
      const from = existsSync(start ?? '') ? realpathSync(start!) : start!;
      const pages = join(dirname(resolveFrom(from, 'bellwether/launch')), '..', 'pages');
      if (existsSync(pages)) return pages;
    } catch {
      // The package is not installed there.
    }
  }
  return undefined;
}

/** Indirect, because bundlers and file tracers would follow a call that they recognize. */
function resolveFrom(file: string, specifier: string): string {
  const { createRequire } = process.getBuiltinModule('node:module');
  return createRequire(file).resolve.call(undefined, specifier);
}
