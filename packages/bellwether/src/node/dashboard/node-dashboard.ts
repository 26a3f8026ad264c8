import type { IncomingHttpHeaders, ServerResponse } from 'node:http';
import type { GroupRecord } from '@bellwether/cluster/internal';
import { CHANGE_HEADER } from '../../common/admin-headers.ts';
import { Refusal } from '../../common/refusal.ts';
import { serverIdOf } from '../../common/server-id.ts';
import { send } from '../http/bodies.ts';
import { checkMethod, type Exchange } from '../http/http-listener.ts';
import { checkIntended } from '../http/origin-rule.ts';
import { GroupView } from './group-view.ts';
import { DASHBOARD_LIMITS } from './limits.ts';
import type { GroupElsewhere } from './live-stream.ts';
import { Pages } from './pages.ts';
import { NODE_QUESTIONS, type Questions } from './questions.ts';

const API = '/api/';

/** What a kind of node adds to the views of its default group. */
export interface DashboardContent {
  readonly records: () => ReadonlyMap<string, GroupRecord> | undefined;
  /** Undefined unless the named group is open on this node. */
  readonly viewOf: (group: string) => GroupView | undefined;
  readonly questions?: Questions;
}

interface DashboardParts extends DashboardContent {
  readonly pagesDirectory: string;
  readonly defaultView: GroupView;
  /** The other origins to which a page may connect. */
  readonly fallbacks?: (headers: IncomingHttpHeaders) => readonly string[];
  /** Serves the rest of the API. */
  readonly answer?: (name: string, exchange: Exchange) => Promise<void>;
}

export const noSuchCall = (name: string): Refusal => new Refusal(404, `there is no ${API}${name}`);

/** The dashboard's pages, and its views of the cluster, the groups and the failovers. */
export class NodeDashboard {
  readonly #parts: DashboardParts;
  readonly #pages: Pages;
  readonly #questions: Questions;
  /** The live streams of all groups. */
  readonly #viewers = new Map<ServerResponse, GroupView>();

  constructor(parts: DashboardParts) {
    this.#parts = parts;
    this.#pages = new Pages(parts.pagesDirectory);
    this.#questions = { ...NODE_QUESTIONS, ...parts.questions };
  }

  has(path: string): boolean {
    return path.startsWith(API) || this.#pages.has(path);
  }

  /** Serves a request that the caller has admitted. @throws Refusal */
  async serve(exchange: Exchange): Promise<void> {
    const { path, request, response } = exchange;
    if (path.startsWith(API)) return await this.#answer(path.slice(API.length), exchange);
    checkMethod(exchange, ['GET', 'HEAD']);
    const policy = policyFor(this.#parts.fallbacks?.(request.headers) ?? []);
    await this.#pages.serve(path, policy, request, response);
  }

  /** The group that a request names. @throws Refusal unless it is open on this node */
  viewFor(query: URLSearchParams): GroupView {
    const view = this.#find(query);
    if (view instanceof GroupView) return view;
    throw new Refusal(404, whyElsewhere(view));
  }

  close(): void {
    for (const view of new Set(this.#viewers.values())) view.live.close();
  }

  async #answer(name: string, exchange: Exchange): Promise<void> {
    const { request, response, query } = exchange;
    const { answer, records } = this.#parts;
    // The origin rule admits links, and a link could start a search of the whole tree.
    if (request.headers['sec-fetch-mode'] === 'navigate') checkIntended(request);
    if (request.method === 'OPTIONS') return answerPreflight(response);
    if (name !== 'live' && !Object.hasOwn(this.#questions, name)) {
      if (answer === undefined) throw noSuchCall(name);
      return await answer(name, exchange);
    }
    checkMethod(exchange, ['GET']);
    if (name === 'live') return this.#addViewer(this.#find(query), response);
    const asked = { view: this.viewFor(query), query, records: records() };
    send(response, 200, 'application/json', JSON.stringify(await this.#questions[name]!(asked)));
  }

  #find(query: URLSearchParams): GroupView | GroupElsewhere {
    const { defaultView, viewOf, records } = this.#parts;
    const group = query.get('group') ?? '';
    const view = group === '' ? defaultView : viewOf(group);
    if (view !== undefined) return view;
    const record = records()?.get(group);
    const nodes =
      record && (record.nodes ?? defaultView.replica.report().members.map(({ id }) => id));
    return { group, nodes: nodes?.map(serverIdOf) ?? null };
  }

  #addViewer(wanted: GroupView | GroupElsewhere, response: ServerResponse): void {
    const { size } = this.#viewers;
    if (size >= DASHBOARD_LIMITS.viewersMax) {
      throw new Refusal(503, `${size} dashboards are already open on this node: close some`);
    }
    if (response.destroyed) return;
    const [view, elsewhere] =
      wanted instanceof GroupView ? [wanted] : [this.#parts.defaultView, wanted];
    this.#viewers.set(response, view);
    response.on('close', () => this.#viewers.delete(response));
    view.live.add(response, elsewhere);
  }
}

function whyElsewhere({ group, nodes }: GroupElsewhere): string {
  if (nodes === null) return `there is no group ${JSON.stringify(group)}`;
  return `group ${group} is not open on this node: its nodes are ${nodes.join(', ')}`;
}

/** The Content-Security-Policy. */
function policyFor(nodes: readonly string[]): string {
  return [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self'",
    `connect-src 'self' ${nodes.join(' ')}`,
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ].join('; ');
}

/** Allows the requests that the page of another node sends. */
function answerPreflight(response: ServerResponse): void {
  response.writeHead(204, {
    'Access-Control-Allow-Methods': 'GET, POST',
    'Access-Control-Allow-Headers': `authorization, content-type, ${CHANGE_HEADER}`,
    'Access-Control-Max-Age': '600',
  });
  response.end();
}
