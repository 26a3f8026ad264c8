import { existsSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Refusal } from '../../common/refusal.ts';
import type { EmbeddedNode } from '../../node/handler/embedded-node.ts';
import type { PeerCheck } from '../../node/handler/peer-check.ts';
import type { Exchange } from '../../node/http/http-listener.ts';
import { NODE_METRICS } from '../../node/metrics/node-metrics.ts';
import { prometheusText } from '../../node/metrics/prometheus-text.ts';
import type { AppHealth } from '../../remote/cluster-check/app-health.ts';
import type { Dashboard } from '../../zookeeper/dashboard/dashboard.ts';
import type { Predict } from '../../zookeeper/dashboard/outlook.ts';
import { ZOOKEEPER_GAUGES } from '../../zookeeper/metrics/zookeeper-gauges.ts';
import type { ServerParts } from '../embedded/server-parts.ts';
import { appNodeOf, figuresOfApp } from './app-node.ts';

const HEALTH_MS = 2_000;

const NO_PAGES =
  "the dashboard's pages are files of the package bellwether, which this program cannot find: " +
  'if it is bundled, install the package next to the bundle';

/** The metrics, the health check and the dashboard of one embedded server. */
export class ServerRoutes {
  readonly #parts: ServerParts;
  readonly #node: EmbeddedNode;
  /** Both are loaded on first use. */
  #check: Promise<PeerCheck> | undefined;
  #dashboard: Promise<Dashboard> | undefined;
  #isClosed = false;

  constructor(parts: ServerParts) {
    this.#parts = parts;
    this.#node = appNodeOf(parts);
  }

  /** ZooKeeper's gauges get a prefix, because their bare names could be the application's. */
  async metrics(): Promise<string> {
    const { node, groups } = this.#parts;
    const report = node.defaultGroup.report();
    const ofTree = node.defaultGroup.service.inspection.report(report);
    const text =
      prometheusText(NODE_METRICS, report, '') +
      prometheusText(ZOOKEEPER_GAUGES, ofTree, 'bellwether_server_');
    if (groups === undefined || node.groups.records.size === 0) return text;
    const { groupsText } = await import('../../node/handler/groups-text.ts');
    return text + (await groupsText(this.#node, figuresOfApp(report.groups, groups)));
  }

  /** Asks all replicas about themselves and their groups. It needs no leader. */
  async health(timeoutMs = HEALTH_MS): Promise<AppHealth> {
    const check = await this.#loadCheck();
    const { health, names = {} } = await check.assess(await check.observe(timeoutMs));
    return { application: this.#parts.settings.name, ...health, names };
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

  #loadCheck(): Promise<PeerCheck> {
    return (this.#check ??= import('../../node/handler/peer-check.ts').then(
      ({ PeerCheck }) => new PeerCheck(this.#node),
    ));
  }

  async #load(): Promise<Dashboard> {
    const pagesDirectory = findPages();
    if (pagesDirectory === undefined) throw new Refusal(501, NO_PAGES);
    const [{ Dashboard }, check] = await Promise.all([
      import('../../zookeeper/dashboard/dashboard.ts'),
      this.#loadCheck(),
    ]);
    return new Dashboard(this.#parts.node.defaultGroup.service, predict, {
      pagesDirectory,
      observe: (_replica, timeoutMs) => check.observe(timeoutMs),
      embedding: { allowChanges: this.#parts.settings.dashboard?.allowChanges === true },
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
