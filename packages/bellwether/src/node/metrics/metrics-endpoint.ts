import { once } from 'node:events';
import { createServer, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Summary } from '@bellwether/basics';
import type { Logger } from '../../common/log/logger.ts';
import { SERVER_LIMITS } from '../../zookeeper/limits.ts';
import { ZOOKEEPER_METRICS } from '../../zookeeper/metrics/zookeeper-metrics.ts';
import type { Inspection } from '../../zookeeper/reports/inspection.ts';
import { refusalOfOrigin } from '../http/origin-rule.ts';
import { guardReport } from '../http/respond.ts';
import type { MetricsConfig } from '../node-config.ts';
import { Collections } from './collections.ts';
import type { Metric } from './metric.ts';
import { OWN_METRICS } from './node-metrics.ts';
import { processMetrics } from './process-metrics.ts';
import { PROMETHEUS_TYPE, prometheusText } from './prometheus-text.ts';
import { secondsOf } from './summary-metric.ts';

const PATH = '/metrics';
const CONNECTIONS_MAX = 64;
const REQUEST_MS_MAX = 10_000;

/** Answers Prometheus, on a port of its own as in ZooKeeper. */
export class MetricsServer {
  readonly #config: MetricsConfig;
  readonly #inspection: Inspection;
  readonly #server: Server;
  readonly #log: Logger;
  readonly #collections = new Collections();
  /** What it costs this process to answer. */
  readonly #scrapeMs = new Summary();
  readonly #all: readonly Metric[];
  #timer: NodeJS.Timeout | undefined;

  constructor(config: MetricsConfig, inspection: Inspection, log: Logger) {
    this.#config = config;
    this.#inspection = inspection;
    this.#log = log;
    const ofProcess = config.process === 'included' ? processMetrics(this.#collections) : [];
    this.#all = [...OWN_METRICS, scrapeMetric(this.#scrapeMs), ...ofProcess];
    const limits = { requestTimeout: REQUEST_MS_MAX, headersTimeout: REQUEST_MS_MAX };
    this.#server = createServer(limits, (request, response) => {
      const { url = '' } = request;
      const refusal = refusalOfOrigin(request, inspection, { names: 'any' });
      if (refusal !== undefined) return send(response, refusal.httpStatus, `${refusal.message}\n`);
      if (url.split('?', 1)[0] !== PATH) return send(response, 404, `see ${PATH}\n`);
      guardReport(response, log, () => send(response, 200, this.#measuredText()));
    });
    this.#server.maxConnections = CONNECTIONS_MAX;
  }

  /** @throws the system's error when the port can't be had, e.g. EADDRINUSE */
  async listen(): Promise<AddressInfo> {
    // The first time takes five times as long as the others; it must not hit a node that has much to do.
    this.#text();
    const { address: host, port } = this.#config;
    this.#server.listen({ port, host });
    await once(this.#server, 'listening');
    this.#server.on('error', (error) =>
      this.#log.event('metricsPortFailed', 'metrics port failed', { error }),
    );
    this.#watch();
    return this.#server.address() as AddressInfo;
  }

  close(): void {
    clearInterval(this.#timer);
    this.#collections.stop();
    this.#server.close();
    this.#server.closeAllConnections();
  }

  /** What nobody counts unless it is asked for. */
  #watch(): void {
    const { loopDelay } = this.#inspection.stats;
    this.#timer = setInterval(
      () => loopDelay.onTimer(performance.now()),
      SERVER_LIMITS.loopDelayMs,
    );
    this.#timer.unref();
    if (this.#config.process === 'included') this.#collections.watch();
  }

  #measuredText(): string {
    const beganMs = performance.now();
    const text = this.#text();
    this.#scrapeMs.add(performance.now() - beganMs);
    return text;
  }

  #text(): string {
    const report = this.#inspection.report();
    const ofZookeeper = prometheusText(ZOOKEEPER_METRICS, report, this.#config.prefix);
    return ofZookeeper + prometheusText(this.#all, report, '');
  }
}

const scrapeMetric = (ms: Summary): Metric => ({
  name: 'bellwether_scrape_seconds',
  type: 'summary',
  help: 'time of the event loop that earlier answers to Prometheus took',
  samples: () => secondsOf(ms.measured, {}),
});

function send(response: ServerResponse, status: number, text: string): void {
  response.writeHead(status, {
    'Content-Type': PROMETHEUS_TYPE,
    'Content-Length': Buffer.byteLength(text),
  });
  response.end(text);
}
