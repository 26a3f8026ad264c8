import type { AddressInfo } from 'node:net';
import { Summary } from '@bellwether/basics';
import { send } from '../http/bodies.ts';
import { HttpListener, notFound, type Route } from '../http/http-listener.ts';
import { METRICS_LIMITS, NODE_LIMITS } from '../limits.ts';
import type { MetricsConfig } from '../node-config.ts';
import type { Replica } from '../replica.ts';
import type { NodeReport } from '../reports/node-report.ts';
import { Collections } from './collections.ts';
import { type Metric, secondsOf } from './metric.ts';
import { NODE_METRICS } from './node-metrics.ts';
import { processMetrics } from './process-metrics.ts';
import { PROMETHEUS_TYPE, prometheusText } from './prometheus-text.ts';

const PATH = '/metrics';

/** Formats a protocol's metrics. @param prefix the configured prefix of their names */
export type MetricsText = (report: NodeReport, prefix: string) => string;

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

  constructor(config: MetricsConfig, replica: Replica, protocolText?: MetricsText) {
    const ofProcess = config.process === 'included' ? processMetrics(this.#collections) : [];
    const scrape: Route = {
      hosts: 'any',
      serve: ({ response }) => send(response, 200, PROMETHEUS_TYPE, this.#scrape()),
    };
    this.#config = config;
    this.#replica = replica;
    this.#protocolText = protocolText;
    this.#metrics = [...NODE_METRICS, scrapeMetric(this.#scrapeMs), ...ofProcess];
    this.#listener = new HttpListener({
      name: 'metrics',
      listen: config,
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
    this.#text();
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

  #scrape(): string {
    const beganMs = performance.now();
    const text = this.#text();
    this.#scrapeMs.add(performance.now() - beganMs);
    return text;
  }

  #text(): string {
    const report = this.#replica.report();
    const ofProtocol = this.#protocolText?.(report, this.#config.prefix) ?? '';
    return ofProtocol + prometheusText(this.#metrics, report, '');
  }
}

const scrapeMetric = (ms: Summary): Metric => ({
  name: 'bellwether_scrape_seconds',
  type: 'summary',
  help: 'event loop time spent on earlier scrapes',
  samples: () => secondsOf(ms.measured, {}),
});
