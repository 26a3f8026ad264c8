import type { IncomingMessage, ServerResponse } from 'node:http';
import { CHANGE_HEADER } from '../../common/admin-headers.ts';
import { Refusal, refusalFrom } from '../../common/refusal.ts';
import type { AdminPages } from '../../node/admin/admin-server.ts';
import { jsonBody, sendJson } from '../../node/http/bodies.ts';
import { checkMethod, type Exchange, type Route } from '../../node/http/http-listener.ts';
import { checkIntended } from '../../node/http/origin-rule.ts';
import { callerOf } from '../admin/caller.ts';
import type { ZookeeperServer } from '../zookeeper-server.ts';
import { ClusterWatch, type Observe } from './cluster-watch.ts';
import { DASHBOARD_LIMITS } from './limits.ts';
import { LiveStream } from './live-stream.ts';
import { LoadHistory } from './load-history.ts';
import { Outlook, type Predict } from './outlook.ts';
import { answerPreflight, OwnPages } from './own-pages.ts';
import { Pages } from './pages.ts';
import { QUESTIONS } from './questions.ts';
import { type Embedding, Visit } from './visit.ts';
import { dataOf } from './znodes.ts';

const API = '/api/';

/** Loaded on first use, so that a node starts without the schemas and the client. */
const loadChanges = () => import('./changes.ts');

/** What differs between a server's dashboard and that of an application's replica. */
export interface Hosting {
  readonly pagesDirectory: string;
  readonly observe: Observe;
  readonly embedding?: Embedding;
}

/** The dashboard's pages and their API; see docs/operating/dashboard.md. */
export class Dashboard implements AdminPages {
  readonly #server: ZookeeperServer;
  readonly #pages: Pages;
  readonly #embedding: Embedding | undefined;
  readonly #load: LoadHistory;
  readonly #outlook: Outlook;
  readonly #live: LiveStream;
  readonly #ownPages: OwnPages;

  constructor(server: ZookeeperServer, predict: Predict, hosting: Hosting) {
    const { inspection } = server;
    const cluster = new ClusterWatch(hosting.observe);
    this.#pages = new Pages(hosting.pagesDirectory);
    this.#embedding = hosting.embedding;
    this.#server = server;
    this.#load = new LoadHistory(inspection, () => performance.now());
    this.#outlook = new Outlook(inspection, predict);
    this.#live = new LiveStream(inspection, this.#load, cluster);
    this.#ownPages = new OwnPages(inspection, cluster);
  }

  /** `/` is a page only for browsers: programs get 404 there, as from ZooKeeper. */
  routeOf({ path, request }: Exchange): Route | undefined {
    const isOwn =
      path === '/'
        ? (request.headers.accept ?? '').includes('text/html')
        : path.startsWith(API) || this.#pages.has(path);
    return isOwn ? { hosts: 'known', serve: (exchange) => this.serve(exchange) } : undefined;
  }

  /** Whether the Origin of a request is the dashboard of a node of this cluster. */
  isOwnPage(request: IncomingMessage): Promise<boolean> {
    return this.#ownPages.hasSent(request);
  }

  close(): void {
    this.#live.close();
    this.#load.close();
  }

  /** Serves a request that has passed the Host and Origin rule. @throws Refusal */
  async serve(exchange: Exchange): Promise<void> {
    const { path, request, response } = exchange;
    try {
      if (path.startsWith(API)) return await this.#answer(path.slice(API.length), exchange);
      checkMethod(exchange, ['GET', 'HEAD']);
      await this.#pages.serve(path, this.#ownPages.policy(request.headers), request, response);
    } catch (error) {
      const refusal = refusalFrom(error);
      const { log } = this.#server.options;
      if (refusal.httpStatus === 500)
        log.event('dashboardFailed', 'the dashboard failed', { path, error });
      throw refusal;
    }
  }

  async #answer(name: string, exchange: Exchange): Promise<void> {
    const { request, response, query } = exchange;
    // The origin rule admits links, and a link could start a search of the whole tree.
    if (request.headers['sec-fetch-mode'] === 'navigate') checkIntended(request);
    if (request.method === 'OPTIONS') return answerPreflight(response);
    const { inspection } = this.#server;
    const visit = new Visit(request, query, inspection.settings, this.#embedding);
    const { CHANGES } = await loadChanges();
    const isChange = Object.hasOwn(CHANGES, name);
    checkMethod(exchange, [isChange ? 'POST' : 'GET']);
    if (isChange) return await this.#change(name, visit, response);
    if (name === 'live') return this.#live.add(response);
    if (name === 'data') {
      const { identities } = visit.person;
      return sendData(dataOf(inspection.coordinator, identities, visit.path), response);
    }
    if (!Object.hasOwn(QUESTIONS, name)) throw new Refusal(404, `there is no ${API}${name}`);
    const sources = { inspection, load: this.#load, outlook: this.#outlook };
    sendJson(response, 200, await QUESTIONS[name]!(sources, visit));
  }

  async #change(name: string, visit: Visit, response: ServerResponse): Promise<void> {
    const { request, settings } = visit;
    const caller = callerOf(request, settings);
    if (request.headers[CHANGE_HEADER] === undefined) {
      throw new Refusal(403, `the header ${CHANGE_HEADER} is missing`);
    }
    // Base64 has four characters for three bytes.
    const bytesMax = settings.limits.frameBytesMax * (4 / 3) + DASHBOARD_LIMITS.bodyBytesMore;
    const body = await jsonBody(request, Math.ceil(bytesMax));
    const { audit, log } = this.#server.options;
    const { CHANGES, refusalOfChange } = await loadChanges();
    try {
      const answer = await CHANGES[name]!(this.#server, visit, body);
      audit?.onAdminCommand(caller, name, 'success');
      log.event('dashboardChange', 'changed by the dashboard', { what: name, by: caller.address });
      sendJson(response, 200, answer);
    } catch (error) {
      audit?.onAdminCommand(caller, name, 'failure');
      throw refusalOfChange(error);
    }
  }
}

/** Sends the data as a download, so that a browser never renders it. */
function sendData(bytes: Buffer, response: ServerResponse): void {
  response.writeHead(200, {
    'Content-Type': 'application/octet-stream',
    'Content-Disposition': 'attachment',
    'Content-Length': bytes.length,
    'Cache-Control': 'no-store',
    'X-Content-Type-Options': 'nosniff',
  });
  response.end(bytes);
}
