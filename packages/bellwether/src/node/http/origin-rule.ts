/*
 * The Host and Origin rule of every HTTP port. A browser lends its place in the network to any page
 * that its user opens: the page can send requests here, and can read the responses if its own DNS
 * name resolves to this node (DNS rebinding).
 */
import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import { hostname } from 'node:os';
import { CHANGE_HEADER } from '../../common/admin-headers.ts';
import { Refusal } from '../../common/refusal.ts';
import { isSecure } from '../../zookeeper/admin/caller.ts';
import type { NodeConfig } from '../node-config.ts';

/** Names below these cannot be registered. */
const PRIVATE_NAME = /\.(localhost|localdomain|local|internal|test|lan|svc|home\.arpa)$/;

/** The source of the names that a node knows as its own. */
export interface NamedNode {
  readonly settings: NodeConfig;
  readonly members: readonly { readonly host: string }[];
}

export interface Route {
  /**
   * any: programs reach it under names that the node cannot know, such as a load balancer's.
   * A page can imitate a program, so this is only for routes that it gains nothing from.
   */
  readonly names: 'known' | 'any';
  /** The request's Origin is the dashboard of another node. */
  readonly isFromOwnPage?: boolean;
}

/**
 * Why a request must not be answered; undefined if it may.
 *
 * @param node undefined while the node is starting
 */
export function refusalOfOrigin(
  request: IncomingMessage,
  node: NamedNode | undefined,
  { names, isFromOwnPage = false }: Route,
): Refusal | undefined {
  const { host = '', origin } = request.headers;
  const name = nameIn(host);
  // Over TLS the certificate proves the name.
  const isProved = isSecure(request.socket) || isKnownName(name, node);
  if (!isProved && (names === 'known' || isFromBrowser(request))) {
    return new Refusal(421, `"${name}" is not a name of this node: add it to admin.names`);
  }
  if (hasOtherOrigin(request) && !isFromOwnPage) {
    return new Refusal(403, `the page comes from ${origin}, which is not a node of this cluster`);
  }
  // A link may lead here: the page that has it cannot read the response.
  const isLink = request.headers['sec-fetch-mode'] === 'navigate';
  return origin === undefined && isFromOtherSite(request) && !isLink ? sentByPage() : undefined;
}

/**
 * For a request that a link or an image must not trigger. It has to come from a program, from the
 * address bar, or from a page of this node.
 */
export function refusalOfUnintended(request: IncomingMessage): Refusal | undefined {
  const { host, origin, referer = '', 'sec-fetch-site': site } = request.headers;
  if (!isFromBrowser(request) || request.headers[CHANGE_HEADER] !== undefined) return undefined;
  // Browsers send Sec-Fetch-Site only over HTTPS and to loopback.
  const page = origin ?? referer;
  const isOwn =
    site === undefined
      ? URL.canParse(page) && new URL(page).host === host
      : !isFromOtherSite(request);
  return isOwn ? undefined : sentByPage();
}

export function hasOtherOrigin({ headers: { host, origin } }: IncomingMessage): boolean {
  return origin !== undefined && origin.replace(/^https?:\/\//, '') !== host;
}

function isFromOtherSite({ headers }: IncomingMessage): boolean {
  return ['cross-site', 'same-site'].includes(String(headers['sec-fetch-site']));
}

const sentByPage = (): Refusal =>
  new Refusal(403, 'another page may have sent this request: open the address of the node itself');

/** Some programs call themselves Mozilla, and some send Accept-Language; browsers do both. */
function isFromBrowser({ headers }: IncomingMessage): boolean {
  if ((headers.origin ?? headers.referer ?? headers['sec-fetch-site']) !== undefined) return true;
  return (headers['user-agent'] ?? '').startsWith('Mozilla/') && 'accept-language' in headers;
}

function isKnownName(name: string, node: NamedNode | undefined): boolean {
  if (isIP(name) !== 0 || !name.includes('.') || PRIVATE_NAME.test(name)) return true;
  const { admin, health, metrics } = node?.settings ?? {};
  const members = node?.members ?? [];
  const listening = [admin, health, metrics].map((port) => port?.address ?? '');
  const own = [hostname(), ...listening, ...(admin?.names ?? []), ...members.map((m) => m.host)];
  return own.some((one) => nameIn(one) === name);
}

/** The name in `name:port`, in lower case and without a final dot or the brackets of IPv6. */
export function nameIn(host: string): string {
  return host
    .replace(/:\d+$/, '')
    .replace(/^\[(.*)\]$/, '$1')
    .replace(/\.$/, '')
    .toLowerCase();
}
