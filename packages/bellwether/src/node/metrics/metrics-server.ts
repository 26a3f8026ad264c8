import type { AddressInfo } from 'node:net';
import { Summary } from '@bellwether/basics';
import { send } from '../http/bodies.ts';
import { HttpListener, notFound, type Route } from '../http/http-listener.ts';
import { METRICS_LIMITS, NODE_LIMITS } from '../limits.ts';
import type { MetricsConfig } from '../node-config.ts';
import type { Replica } from '../replica.ts';
import type { NodeReport } from '../reports/node-report.ts';
import { Collections } from './collections.ts';
import type { GroupScrape } from './group-details.ts';
import { GROUP_METRICS, selectGroups } from './group-metrics.ts';
import { HEALTH_METRICS, ownHealth } from './health-metrics.ts';
import { type Metric, secondsOf } from './metric.ts';
import { NODE_METRICS } from './node-metrics.ts';
import { processMetrics } from './process-metrics.ts';
import { PROMETHEUS_TYPE, prometheusText } from './prometheus-text.ts';
import { ScrapeTurns } from './scrape-turns.ts';

const PATH = '/metrics';

/** Formats a protocol's metrics. @param prefix the configured prefix of their names */
export type MetricsText = (
  report: NodeReport,
  prefix: string,
  groups: GroupScrape,
) => string | Promise<string>;

/** Serves Prometheus on a separate port, as ZooKeeper does. */
export class MetricsServer {
  readonly #config: MetricsConfig;
  readonly #replica: Replica;
  readonly #protocolText: MetricsText | undefined;
  readonly #listener: HttpListener;
  readonly #collections = new Collections();
  readonly #scrapeMs = new Summary();
  readonly #metrics: readonly Metric[];
  #timer: NodeJS.Timeout | undefined;
  /** Concurrent requests share one scrape. */
  #scraping: Promise<string> | undefined;

  constructor(config: MetricsConfig, replica: Replica, protocolText?: MetricsText) {
    const ofProcess = config.process === 'included' ? processMetrics(this.#collections) : [];
    const scrape: Route = {
      hosts: 'any',
      serve: async ({ response }) => {
        this.#scraping ??= this.#scrape().finally(() => (this.#scraping = undefined));
        send(response, 200, PROMETHEUS_TYPE, await this.#scraping);
      },
    };
    this.#config = config;
    this.#replica = replica;
    this.#protocolText = protocolText;
    this.#metrics = [...NODE_METRICS, scrapeMetric(this.#scrapeMs), ...ofProcess];
    this.#listener = new HttpListener({
      name: 'metrics',
      listen: config,
      settings: replica.settings,
      limits: METRICS_LIMITS,
      log: replica.options.log,
      node: () => replica,
      routeOf: ({ path }) => (path === PATH ? scrape : notFound('any', `see ${PATH}`)),
      errors: 'text',
    });
  }

  get address(): AddressInfo | undefined {
    return this.#listener.address;
  }

  /** @throws the system's error, such as EADDRINUSE */
  async listen(): Promise<AddressInfo> {
    // The first scrape takes five times as long as later ones, so it runs before there is load.
    await this.#text(new ScrapeTurns());
    const address = await this.#listener.listen();
    const { loopDelay } = this.#replica;
    const sample = (): void => loopDelay.onTimer(performance.now());
    this.#timer = setInterval(sample, NODE_LIMITS.loopDelayMs).unref();
    if (this.#config.process === 'included') this.#collections.watch();
    return address;
  }

  close(): Promise<void> {
    clearInterval(this.#timer);
    this.#collections.stop();
    return this.#listener.close();
  }

  async #scrape(): Promise<string> {
    const turns = new ScrapeTurns();
    const text = await this.#text(turns);
    this.#scrapeMs.add(turns.busyMs);
    return text;
  }

  async #text(turns: ScrapeTurns): Promise<string> {
    const { prefix, groupsMax } = this.#config;
    const report = this.#replica.report();
    const ofNode = prometheusText(this.#metrics, report, '');
    const ofProtocol = (await this.#protocolText?.(report, prefix, { groupsMax, turns })) ?? '';
    return ofProtocol + ofNode + (await this.#assessedText(report, turns));
  }

  async #assessedText(report: NodeReport, turns: ScrapeTurns): Promise<string> {
    await turns.pause();
    const groups = this.#replica.options.node?.groupReports?.() ?? [];
    const health = await ownHealth({ ...this.#replica.view(), groups }, report.status, turns);
    const quorums = health.groups;
    const names = groups.map(({ name }) => name);
    const selection = selectGroups({ replicas: report.groups, quorums }, names, this.#config);
    let text = prometheusText(HEALTH_METRICS, health, '');
    for (const metric of GROUP_METRICS) {
      await turns.pause();
      text += prometheusText([metric], selection, '');
    }
    return text;
  }
}

const scrapeMetric = (ms: Summary): Metric => ({
  name: 'bellwether_scrape_seconds',
  type: 'summary',
  help: 'event loop time spent on earlier scrapes',
  samples: () => secondsOf(ms.measured, {}),
});
