import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http';
import { CHANGE_HEADER } from '../../common/admin-headers.ts';
import type { Logger } from '../../common/log/logger.ts';
import { Refusal, refusalFrom } from '../../common/refusal.ts';
import type { NodeControl } from '../../node/admin/transfer-command.ts';
import { jsonBody } from '../../node/http/json-body.ts';
import { refusalOfUnintended } from '../../node/http/origin-rule.ts';
import { send, sendJson, TEXT } from '../../node/http/respond.ts';
import { callerOf } from '../admin/caller.ts';
import type { AuditLog } from '../audit/audit-log.ts';
import type { Inspection } from '../reports/inspection.ts';
import { ClusterWatch } from './cluster-watch.ts';
import type { AcceptClient } from './inner-client.ts';
import { DASHBOARD_LIMITS } from './limits.ts';
import { LiveStream } from './live-stream.ts';
import { LoadHistory } from './load-history.ts';
import { Outlook } from './outlook.ts';
import { answerPreflight, OwnPages } from './own-pages.ts';
import { Pages } from './pages.ts';
import { QUESTIONS } from './questions.ts';
import { Visit } from './visit.ts';
import { dataOf } from './znodes.ts';

/** Below which the pages ask. */
const API = '/api/';

/** A node does without their schemas and the client until somebody opens its pages. */
const loadChanges = () => import('./changes.ts');

export interface DashboardParts {
  readonly inspection: Inspection;
  readonly control: NodeControl;
  readonly accept: AcceptClient;
  readonly log: Logger;
  readonly audit?: AuditLog | undefined;
}

/** The pages that a node serves, and the answers to what they ask. docs/operating/dashboard.md says what they show. */
export class Dashboard {
  readonly #parts: DashboardParts;
  readonly #pages = new Pages();
  readonly #load: LoadHistory;
  readonly #outlook: Outlook;
  readonly #live: LiveStream;
  readonly #ownPages: OwnPages;

  constructor(parts: DashboardParts) {
    const { inspection } = parts;
    const cluster = new ClusterWatch(inspection);
    this.#parts = parts;
    this.#load = new LoadHistory(inspection, () => performance.now());
    this.#outlook = new Outlook(inspection);
    this.#live = new LiveStream(inspection, this.#load, cluster);
    this.#ownPages = new OwnPages(inspection, cluster);
  }

  /**
   * Whether this is for the dashboard; anything else is answered by the admin server. So is `/`, unless a browser
   * asks: programs find nothing there, as with ZooKeeper.
   */
  has(path: string, { accept = '' }: IncomingHttpHeaders): boolean {
    if (path === '/') return accept.includes('text/html');
    return path.startsWith(API) || this.#pages.has(path);
  }

  /** Whether the Origin of a request is the dashboard of a node of this cluster. */
  isOwnPage(request: IncomingMessage): Promise<boolean> {
    return this.#ownPages.hasSent(request);
  }

  async serve(
    path: string,
    query: URLSearchParams,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<void> {
    try {
      if (path.startsWith(API))
        await this.#answer(path.slice(API.length), query, request, response);
      else if (request.method !== 'GET' && request.method !== 'HEAD') refuseMethod(response, 'GET');
      else await this.#pages.serve(path, this.#ownPages.policy(request.headers), request, response);
    } catch (error) {
      const { httpStatus, message } = refusalFrom(error);
      if (httpStatus === 500)
        this.#parts.log.event('dashboardFailed', 'the dashboard failed', { path, error });
      if (response.headersSent) response.destroy();
      else sendJson(response, httpStatus, { error: message });
    } finally {
      // Whatever else was sent, nobody looks at it.
      request.resume();
    }
  }

  close(): void {
    this.#live.close();
    this.#load.close();
  }

  async #answer(
    name: string,
    query: URLSearchParams,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<void> {
    const { method } = request;
    // The origin rule admits links, and one could start a search of the whole tree.
    if (request.headers['sec-fetch-mode'] === 'navigate') {
      const refusal = refusalOfUnintended(request);
      if (refusal !== undefined) throw refusal;
    }
    if (method === 'OPTIONS') return answerPreflight(response);
    const { inspection } = this.#parts;
    const visit = new Visit(request, query, inspection.settings);
    const { CHANGES } = await loadChanges();
    if (Object.hasOwn(CHANGES, name)) return await this.#change(name, visit, response);
    if (method !== 'GET') return refuseMethod(response, 'GET');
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
    if (request.method !== 'POST') return refuseMethod(response, 'POST');
    if (request.headers[CHANGE_HEADER] === undefined) {
      throw new Refusal(403, `the header ${CHANGE_HEADER} is missing`);
    }
    // Base64 has four characters for three bytes.
    const bytesMax = settings.limits.frameBytesMax * (4 / 3) + DASHBOARD_LIMITS.bodyBytesMore;
    const body = await jsonBody(request, Math.ceil(bytesMax));
    const { audit, log } = this.#parts;
    const { CHANGES, refusalOfChange } = await loadChanges();
    try {
      const answer = await CHANGES[name]!(this.#parts, visit, body);
      audit?.onAdminCommand(caller, name, 'success');
      log.event('dashboardChange', 'changed by the dashboard', { what: name, by: caller.address });
      sendJson(response, 200, answer);
    } catch (error) {
      audit?.onAdminCommand(caller, name, 'failure');
      throw refusalOfChange(error);
    }
  }
}

function refuseMethod(response: ServerResponse, allowed: string): void {
  response.setHeader('Allow', allowed);
  send(response, 405, TEXT, `this is for ${allowed}\n`);
}

/** Saved, and never shown as what it says that it is. */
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
