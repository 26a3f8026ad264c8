import type { IncomingMessage, ServerResponse } from 'node:http';
import { CHANGE_HEADER } from '../../common/admin-headers.ts';
import { Refusal, refusalFrom } from '../../common/refusal.ts';
import type { AdminPages } from '../../node/admin/admin-server.ts';
import { type Assess, ClusterWatch, type Observe } from '../../node/dashboard/cluster-watch.ts';
import { DASHBOARD_LIMITS } from '../../node/dashboard/limits.ts';
import {
  type DashboardContent,
  NodeDashboard,
  noSuchCall,
} from '../../node/dashboard/node-dashboard.ts';
import type { NodeGroups } from '../../node/groups/node-groups.ts';
import { jsonBody, send, sendJson } from '../../node/http/bodies.ts';
import { checkMethod, type Exchange, type Route } from '../../node/http/http-listener.ts';
import type { Replica } from '../../node/replica.ts';
import { callerOf } from '../admin/caller.ts';
import type { ZookeeperServer } from '../zookeeper-server.ts';
import { OwnPages } from './own-pages.ts';
import { QUESTIONS } from './questions.ts';
import { type Predict, TreeView } from './tree-view.ts';
import { type Embedding, Visit } from './visit.ts';
import { dataOf } from './znodes.ts';

/** Loaded on first use, so that a node starts without the schemas and the client. */
const loadChanges = () => import('./changes.ts');

/** What differs between a server's dashboard and that of an application's replica. */
export interface Hosting {
  readonly pagesDirectory: string;
  readonly observe: (replica: Replica, timeoutMs: number) => ReturnType<Observe>;
  readonly groups?: NodeGroups<ZookeeperServer> | undefined;
  readonly embedding?: Embedding;
  readonly assess?: Assess;
  /** Takes the place of `groups` in an application. */
  readonly content?: DashboardContent;
}

/** The dashboard of a node that has trees; see docs/operating/dashboard.md. */
export class Dashboard implements AdminPages {
  readonly #predict: Predict;
  readonly #hosting: Hosting;
  readonly #base: NodeDashboard;
  readonly #ownPages: OwnPages;
  readonly #views = new WeakMap<ZookeeperServer, TreeView>();
  readonly #defaultView: TreeView;

  /** @param server the default group */
  constructor(server: ZookeeperServer, predict: Predict, hosting: Hosting) {
    this.#predict = predict;
    this.#hosting = hosting;
    this.#defaultView = this.#viewOf(server, () => true);
    this.#ownPages = new OwnPages(server.inspection, this.#defaultView.cluster);
    this.#base = new NodeDashboard({
      pagesDirectory: hosting.pagesDirectory,
      defaultView: this.#defaultView,
      records: () => hosting.groups?.records,
      viewOf: (group) => this.#find(group),
      fallbacks: (headers) => this.#ownPages.fallbacks(headers),
      answer: (name, exchange) => this.#answer(name, exchange),
      ...hosting.content,
    });
    // The first visitor sees the load of the hour before.
    server.clusterLoad.local();
  }

  /** `/` is a page only for browsers: programs get 404 there, as from ZooKeeper. */
  routeOf({ path, request }: Exchange): Route | undefined {
    const isOwn =
      path === '/' ? (request.headers.accept ?? '').includes('text/html') : this.#base.has(path);
    return isOwn ? { hosts: 'known', serve: (exchange) => this.serve(exchange) } : undefined;
  }

  /** Whether the Origin of a request is the dashboard of a node of this cluster. */
  isOwnPage(request: IncomingMessage): Promise<boolean> {
    return this.#ownPages.hasSent(request);
  }

  close(): void {
    this.#base.close();
  }

  /** Serves a request that has passed the Host and Origin rule. @throws Refusal */
  async serve(exchange: Exchange): Promise<void> {
    const { path } = exchange;
    try {
      await this.#base.serve(exchange);
    } catch (error) {
      const refusal = refusalFrom(error);
      const { log } = this.#defaultView.server.options;
      if (refusal.httpStatus === 500)
        log.event('dashboardFailed', 'the dashboard failed', { path, error });
      throw refusal;
    }
  }

  async #answer(name: string, exchange: Exchange): Promise<void> {
    const { request, response, query } = exchange;
    const { CHANGES } = await loadChanges();
    const isChange = Object.hasOwn(CHANGES, name);
    checkMethod(exchange, [isChange ? 'POST' : 'GET']);
    const view = this.#base.viewFor(query);
    if (!(view instanceof TreeView)) throw noSuchCall(name);
    const { server } = view;
    const { embedding } = this.#hosting;
    const visit = new Visit(request, query, server.inspection.settings, embedding);
    if (isChange) return await this.#change(name, server, visit, response);
    if (name === 'data') {
      return sendData(dataOf(server, visit.person.identities, visit.path), response);
    }
    if (!Object.hasOwn(QUESTIONS, name)) throw noSuchCall(name);
    const answer = await QUESTIONS[name]!({ view, server }, visit);
    const json = typeof answer === 'string' ? answer : JSON.stringify(answer);
    send(response, 200, 'application/json', json);
  }

  #find(group: string): TreeView | undefined {
    const { groups } = this.#hosting;
    const replica = groups?.replicaOf(group);
    return replica && this.#viewOf(replica.service, () => groups?.replicaOf(group) === replica);
  }

  #viewOf(server: ZookeeperServer, isOpen: () => boolean): TreeView {
    const observe: Observe = (timeoutMs) => this.#hosting.observe(server.replica, timeoutMs);
    const view =
      this.#views.get(server) ??
      new TreeView(server, this.#predict, new ClusterWatch(observe, this.#hosting.assess), isOpen);
    this.#views.set(server, view);
    return view;
  }

  async #change(
    name: string,
    server: ZookeeperServer,
    visit: Visit,
    response: ServerResponse,
  ): Promise<void> {
    const { request, settings } = visit;
    const caller = callerOf(request, settings);
    if (request.headers[CHANGE_HEADER] === undefined) {
      throw new Refusal(403, `the header ${CHANGE_HEADER} is missing`);
    }
    // Base64 has four characters for three bytes.
    const bytesMax = settings.limits.frameBytesMax * (4 / 3) + DASHBOARD_LIMITS.bodyBytesMore;
    const body = await jsonBody(request, Math.ceil(bytesMax));
    const { audit, log } = server.options;
    const { CHANGES, refusalOfChange } = await loadChanges();
    try {
      const answer = await CHANGES[name]!(server, visit, body);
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
