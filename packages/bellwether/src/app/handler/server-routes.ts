import type { NodeStatus } from '@bellwether/cluster';
import { Refusal } from '../../common/refusal.ts';
import type { EmbeddedNode } from '../../node/handler/embedded-node.ts';
import type { PeerCheck, ReplicaSurvey } from '../../node/handler/peer-check.ts';
import type { Exchange } from '../../node/http/http-listener.ts';
import { NODE_METRICS } from '../../node/metrics/node-metrics.ts';
import { prometheusText } from '../../node/metrics/prometheus-text.ts';
import type { ViewQuestion } from '../../node/peer-views.ts';
import type { AppHealth } from '../../remote/cluster-check/app-health.ts';
import type { Dashboard } from '../../zookeeper/dashboard/dashboard.ts';
import { ZOOKEEPER_GAUGES } from '../../zookeeper/metrics/zookeeper-gauges.ts';
import type { ServerParts } from '../embedded/server-parts.ts';
import { OUTBOX_METRICS } from '../groups/outbox-reports.ts';
import { appNodeOf, figuresOfApp, usersOf } from './app-node.ts';
import {
  DIVERGENCE_METRICS,
  divergencesOf,
  divergenceWarning,
} from '../../node/handler/divergences.ts';

const HEALTH_MS = 2_000;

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

  get warning(): string | undefined {
    return divergenceWarning(divergencesOf(this.#node.keeper));
  }

  onStatus(status: NodeStatus): void {
    this.#node.names?.onStatus(status);
  }

  /** ZooKeeper's gauges get a prefix, because their bare names could be the application's. */
  async metrics(): Promise<string> {
    const { node, groups } = this.#parts;
    const report = node.defaultGroup.report();
    const ofTree = node.defaultGroup.service.inspection.report(report);
    const text =
      prometheusText(NODE_METRICS, report, '') +
      prometheusText(ZOOKEEPER_GAUGES, ofTree, 'bellwether_server_');
    const { assessedMetrics } = await import('../../node/handler/assessed-metrics.ts');
    if (groups === undefined || node.groups.records.size === 0) {
      return text + (await assessedMetrics(this.#node, report, undefined));
    }
    const diverged = prometheusText(DIVERGENCE_METRICS, divergencesOf(this.#node.keeper), '');
    const ofGroups = await assessedMetrics(this.#node, report, figuresOfApp(report.groups, groups));
    return text + diverged + ofGroups + prometheusText(OUTBOX_METRICS, groups, '');
  }

  /** Asks all replicas about themselves and their groups. It needs no leader. */
  async health(timeoutMs = HEALTH_MS): Promise<AppHealth> {
    const check = await this.#loadCheck();
    const { health, names = {} } = await check.assess(await check.observe(timeoutMs));
    return { application: this.#parts.settings.name, ...health, names };
  }

  /** Asks all replicas the same question. It needs no leader. */
  async replicas(question: ViewQuestion, timeoutMs: number): Promise<ReplicaSurvey> {
    return (await this.#loadCheck()).survey(question, timeoutMs);
  }

  /** @throws Refusal */
  async serveDashboard(exchange: Exchange): Promise<void> {
    const dashboard = await (this.#dashboard ??= this.#load());
    if (this.#isClosed) throw new Refusal(503, 'this replica is stopping');
    await dashboard.serve(exchange);
  }

  usersOf(group: string): Promise<readonly string[]> {
    return usersOf(this.#node, group);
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
    const { appDashboard } = await import('./app-dashboard.ts');
    return appDashboard(this.#parts, this.#node, await this.#loadCheck());
  }
}
