import type { IncomingMessage, ServerResponse } from 'node:http';
import { CHANGE_HEADER } from '../../common/admin-headers.ts';
import { Refusal, refusalFrom } from '../../common/refusal.ts';
import { serverIdOf } from '../../common/server-id.ts';
import type { AdminPages } from '../../node/admin/admin-server.ts';
import type { NodeGroups } from '../../node/groups/node-groups.ts';
import { jsonBody, send, sendJson } from '../../node/http/bodies.ts';
import { checkMethod, type Exchange, type Route } from '../../node/http/http-listener.ts';
import { checkIntended } from '../../node/http/origin-rule.ts';
import type { Replica } from '../../node/replica.ts';
import { callerOf } from '../admin/caller.ts';
import type { ZookeeperServer } from '../zookeeper-server.ts';
import type { Observe } from './cluster-watch.ts';
import { GroupView } from './group-view.ts';
import { DASHBOARD_LIMITS } from './limits.ts';
import type { GroupElsewhere } from './live-stream.ts';
import type { Predict } from './outlook.ts';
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
  readonly observe: (replica: Replica, timeoutMs: number) => ReturnType<Observe>;
  readonly groups?: NodeGroups<ZookeeperServer> | undefined;
  readonly embedding?: Embedding;
}

/** The dashboard's pages and their API; see docs/operating/dashboard.md. */
export class Dashboard implements AdminPages {
  readonly #predict: Predict;
  readonly #hosting: Hosting;
  readonly #pages: Pages;
  readonly #ownPages: OwnPages;
  readonly #views = new WeakMap<ZookeeperServer, GroupView>();
  readonly #defaultView: GroupView;
  /** The live streams of all groups. */
  readonly #viewers = new Map<ServerResponse, GroupView>();

  /** @param server the default group */
  constructor(server: ZookeeperServer, predict: Predict, hosting: Hosting) {
    this.#predict = predict;
    this.#hosting = hosting;
    this.#pages = new Pages(hosting.pagesDirectory);
    this.#defaultView = this.#viewOf(server, () => true);
    this.#ownPages = new OwnPages(server.inspection, this.#defaultView.cluster);
    // The first visitor sees the load of the hour before.
    server.clusterLoad.local();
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
    for (const view of new Set(this.#viewers.values())) view.live.close();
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
      const { log } = this.#defaultView.server.options;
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
    const { CHANGES } = await loadChanges();
    const isChange = Object.hasOwn(CHANGES, name);
    checkMethod(exchange, [isChange ? 'POST' : 'GET']);
    const view = this.#find(query.get('group') ?? '');
    if (name === 'live') return this.#addViewer(view, response);
    if (!(view instanceof GroupView)) throw new Refusal(404, whyElsewhere(view));
    const { server } = view;
    const { embedding, groups } = this.#hosting;
    const visit = new Visit(request, query, server.inspection.settings, embedding);
    if (isChange) return await this.#change(name, server, visit, response);
    if (name === 'data') {
      return sendData(dataOf(server.coordinator, visit.person.identities, visit.path), response);
    }
    if (!Object.hasOwn(QUESTIONS, name)) throw new Refusal(404, `there is no ${API}${name}`);
    const answer = await QUESTIONS[name]!({ view, server, groups }, visit);
    const json = typeof answer === 'string' ? answer : JSON.stringify(answer);
    send(response, 200, 'application/json', json);
  }

  /** @param group '' for the default group */
  #find(group: string): GroupView | GroupElsewhere {
    if (group === '') return this.#defaultView;
    const { groups } = this.#hosting;
    const replica = groups?.replicaOf(group);
    if (replica !== undefined) {
      return this.#viewOf(replica.service, () => groups?.replicaOf(group) === replica);
    }
    const record = groups?.records.get(group);
    const members = this.#defaultView.server.inspection.members.map(({ id }) => id);
    return {
      group,
      nodes: record === undefined ? null : (record.nodes ?? members).map(serverIdOf),
    };
  }

  #viewOf(server: ZookeeperServer, isOpen: () => boolean): GroupView {
    const observe: Observe = (timeoutMs) => this.#hosting.observe(server.replica, timeoutMs);
    const view = this.#views.get(server) ?? new GroupView(server, this.#predict, observe, isOpen);
    this.#views.set(server, view);
    return view;
  }

  #addViewer(wanted: GroupView | GroupElsewhere, response: ServerResponse): void {
    const { size } = this.#viewers;
    if (size >= DASHBOARD_LIMITS.viewersMax) {
      throw new Refusal(503, `${size} dashboards are already open on this node: close some`);
    }
    if (response.destroyed) return;
    const [view, elsewhere] = wanted instanceof GroupView ? [wanted] : [this.#defaultView, wanted];
    this.#viewers.set(response, view);
    response.on('close', () => this.#viewers.delete(response));
    view.live.add(response, elsewhere);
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

function whyElsewhere({ group, nodes }: GroupElsewhere): string {
  if (nodes === null) return `there is no group ${JSON.stringify(group)}`;
  return `group ${group} is not open on this node: its nodes are ${nodes.join(', ')}`;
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
