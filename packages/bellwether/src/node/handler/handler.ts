import type { IncomingMessage, ServerResponse } from 'node:http';
import { Refusal } from '../../common/refusal.ts';
import { send, sendJson, TEXT } from '../http/bodies.ts';
import { checkMethod, targetOf, type Exchange } from '../http/http-listener.ts';
import { isFromOtherSite } from '../http/origin-rule.ts';
import { PROMETHEUS_TYPE } from '../metrics/prometheus-text.ts';
import type { DashboardAccess } from './access.ts';
import { targetAtEnd, targetBelowMount, type Target } from './target.ts';

/** The part of a Fastify request that the handler uses. */
export interface WrappedRequest {
  readonly raw: IncomingMessage;
  readonly body?: unknown;
}

/** The part of a Fastify reply that the handler uses. */
export interface WrappedResponse {
  readonly raw: ServerResponse;
  hijack(): unknown;
}

/**
 * Serves `live`, `ready`, `serving`, `metrics` and `dashboard/`. With `next`, it is middleware: the
 * paths are relative to where it is mounted, and other requests are passed on. Without, it looks at
 * the end of the path, and answers other requests with 404.
 */
export type Handler = (
  request: IncomingMessage | WrappedRequest,
  response: ServerResponse | WrappedResponse,
  next?: () => void,
) => void;

/** What a handler reports on. */
export interface HandlerParts {
  /** For messages: "this replica", and the function that takes the option `dashboard`. */
  readonly subject: string;
  readonly creator: string;
  readonly dashboard: DashboardAccess | undefined;
  /** Why it is not ready; undefined if it is. */
  readonly problem: (query: URLSearchParams) => string | undefined;
  /**
   * Why it should get no requests: it has yet to start, is ending, or is worse off than the others.
   * An outage of the whole cluster is no such reason, because all replicas would have it.
   */
  readonly whyNotServing: () => string | undefined;
  /** A fault that leaves it ready, because it affects all replicas alike. */
  readonly warning: () => string | undefined;
  /** An error that only a restart repairs. */
  readonly failure: () => Error | undefined;
  readonly metrics: () => Promise<string>;
  /** Serves an authorized request. */
  readonly serveDashboard: (exchange: Exchange) => Promise<void>;
  readonly onError: (error: unknown) => void;
}

/** HAProxy checks with OPTIONS by default. */
const METHODS = ['GET', 'HEAD', 'OPTIONS'];
const NOT_FOUND = 'not found: the paths end in /live, /ready, /serving, /metrics or /dashboard/\n';

export function handlerOf(parts: HandlerParts): Handler {
  return (givenRequest, givenResponse, next) => {
    const { request, response } = unwrap(givenRequest, givenResponse);
    const { path, query } = targetOf(request);
    const isMiddleware = typeof next === 'function';
    const target = isMiddleware ? targetBelowMount(path) : targetAtEnd(path);
    if (target === undefined) return isMiddleware ? next() : send(response, 404, TEXT, NOT_FOUND);
    serve(parts, target, { request, response, path, query }).catch((error: unknown) => {
      if (!(error instanceof Refusal)) parts.onError(error);
      const refusal = error instanceof Refusal ? error : new Refusal(500, 'internal error');
      if (response.headersSent) response.destroy();
      else sendJson(response, refusal.httpStatus, { error: refusal.message });
    });
  };
}

function unwrap(
  request: IncomingMessage | WrappedRequest,
  response: ServerResponse | WrappedResponse,
): Pick<Exchange, 'request' | 'response'> {
  if (!('hijack' in response)) return { request: request as IncomingMessage, response };
  const { raw, body } = request as WrappedRequest;
  response.hijack();
  // Fastify has read the body already. Express's parsers leave it in the same place.
  return {
    request: body === undefined ? raw : Object.assign(raw, { body }),
    response: response.raw,
  };
}

async function serve(parts: HandlerParts, target: Target, exchange: Exchange): Promise<void> {
  if (target.route === 'dashboard') return await serveDashboard(parts, target.path, exchange);
  checkMethod(exchange, METHODS);
  const { subject, problem, failure, metrics } = parts;
  const { response, query } = exchange;
  if (target.route === 'ready') {
    const warning = parts.warning();
    sendProbe(response, problem(query), `${subject} is ready${warning ? `, but ${warning}` : ''}`);
  } else if (target.route === 'serving') {
    const outage = problem(query);
    const success = `${subject} takes requests${outage ? `, but ${outage}` : ''}`;
    sendProbe(response, failure()?.message ?? parts.whyNotServing(), success);
  } else if (target.route === 'live')
    sendProbe(response, failure()?.message, `${subject} is running`);
  else send(response, 200, PROMETHEUS_TYPE, await metrics());
}

function sendProbe(response: ServerResponse, problem: string | undefined, success: string): void {
  if (problem === undefined) send(response, 200, TEXT, `yes: ${success}\n`);
  else send(response, 503, TEXT, `no: ${problem}\n`);
}

async function serveDashboard(
  parts: HandlerParts,
  path: string,
  exchange: Exchange,
): Promise<void> {
  const { request, response } = exchange;
  const { dashboard, creator } = parts;
  if (dashboard === undefined) {
    throw new Refusal(404, `the dashboard is disabled: set the "dashboard" option of ${creator}`);
  }
  const verdict: unknown = await dashboard.authorize(request, response);
  if (response.headersSent) return;
  if (verdict !== true) {
    throw new Refusal(response.hasHeader('WWW-Authenticate') ? 401 : 403, 'not authorized');
  }
  // The application's CORS rules and cookies must not give other sites access to the data.
  if (path.startsWith('/api/') && isFromOtherSite(request)) {
    throw new Refusal(403, 'another site has sent this request');
  }
  // The pages use relative URLs, so their own must end in a slash.
  if (path === '') return void response.writeHead(308, { Location: 'dashboard/' }).end();
  await parts.serveDashboard({ ...exchange, path });
}
