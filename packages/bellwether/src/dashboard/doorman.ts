/*
 * Which pages may speak with a node. A browser lends its way into this network to any page that somebody opens, so
 * a page has to be one of this cluster's, reached under a name that nobody else can have.
 */
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http';
import { isIP } from 'node:net';
import { hostname } from 'node:os';
import { isSecure } from '../admin/caller.ts';
import { CHANGE_HEADER } from '../admin/headers.ts';
import type { Inspection } from '../server/reports/inspection.ts';
import type { ClusterWatch, PagesPlace } from './cluster-watch.ts';
import { Refusal } from './refusal.ts';

/** Nobody can buy a name below these. */
const PRIVATE_NAME = /(^|\.)(localhost|local|internal|test|lan|home\.arpa)$/;

export class Doorman {
  readonly #inspection: Inspection;
  readonly #cluster: ClusterWatch;

  constructor(inspection: Inspection, cluster: ClusterWatch) {
    this.#inspection = inspection;
    this.#cluster = cluster;
  }

  /**
   * Lets the pages of all nodes read the answer, and no others.
   *
   * @throws Refusal for a page from elsewhere, and for a name that anybody could point at this node
   */
  async admit(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { host = '', origin } = request.headers;
    const name = nameIn(host);
    // By TLS the certificate proves the name.
    if (!isSecure(request.socket) && !this.#knows(name)) {
      throw new Refusal(421, `"${name}" may be anybody's name: add it to admin.names`);
    }
    if (origin === undefined) {
      // An image or a link of any page could have the node search for nothing.
      if (request.headers['sec-fetch-site'] === 'cross-site') {
        throw new Refusal(403, 'another page sent you here: open the dashboard itself');
      }
      return;
    }
    if (origin.replace(/^https?:\/\//, '') === host) return;
    if (!(await this.#isFriend(origin, name))) {
      throw new Refusal(403, `the page comes from ${origin}, which is no node of this cluster`);
    }
    response.setHeader('Access-Control-Allow-Origin', origin);
    response.setHeader('Vary', 'Origin');
  }

  /** Where the pages may connect: to this node, and to the others if this one is gone. */
  policy({ host = '' }: IncomingHttpHeaders): string {
    const hosts = new Set([nameIn(host), ...this.#inspection.members.map((one) => one.host)]);
    // The policy knows no IPv6 addresses.
    const others = [...hosts].filter((one) => /^[\w.-]+$/.test(one));
    const nodes = others.flatMap((one) => [`http://${one}:*`, `https://${one}:*`]);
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

  /** Pages that have been open for longer than this node runs are unknown until the others are asked. */
  async #isFriend(origin: string, ownName: string): Promise<boolean> {
    if (!URL.canParse(origin)) return false;
    const { host, port, protocol } = new URL(origin);
    const fromPort = Number(port) || (protocol === 'https:' ? 443 : 80);
    const isAmong = (pages: readonly PagesPlace[]): boolean =>
      pages.some((one) => one.port === fromPort && isSame(nameIn(host), one.host, ownName));
    if (isAmong(this.#cluster.pages)) return true;
    await this.#cluster.look();
    return isAmong(this.#cluster.pages);
  }

  #knows(name: string): boolean {
    if (isIP(name) !== 0 || !name.includes('.') || PRIVATE_NAME.test(name)) return true;
    const { members, settings } = this.#inspection;
    const { address = '', names = [] } = settings.admin ?? {};
    const own = [hostname(), address, ...names, ...members.map(({ host }) => host)];
    return own.some((one) => one.toLowerCase() === name);
  }
}

/** What the browser may send from the page of another node. */
export function answerPreflight(response: ServerResponse): void {
  response.writeHead(204, {
    'Access-Control-Allow-Methods': 'GET, POST',
    'Access-Control-Allow-Headers': `authorization, content-type, ${CHANGE_HEADER}`,
    'Access-Control-Max-Age': '600',
  });
  response.end();
}

/** The name in `name:port`, in lower case; an IPv6 address without its brackets. */
function nameIn(host: string): string {
  return host
    .replace(/:\d+$/, '')
    .replace(/^\[(.*)\]$/, '$1')
    .toLowerCase();
}

/** Whether a page's host is the one that the cluster knows, or the one under which this node was reached. */
function isSame(from: string, known: string, ownName: string): boolean {
  return from === known || from === ownName || (isLoopback(from) && isLoopback(known));
}

function isLoopback(name: string): boolean {
  return name === 'localhost' || name === '::1' || /^127\.[\d.]+$/.test(name);
}
