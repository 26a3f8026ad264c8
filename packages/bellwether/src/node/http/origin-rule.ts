/*
 * The Host and Origin rule of every HTTP port. Any page that a user opens has the browser's network
 * access: it can send requests here, and can read the responses if its own DNS name resolves to
 * this node (DNS rebinding).
 */
import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import { hostname } from 'node:os';
import type { TLSSocket } from 'node:tls';
import { CHANGE_HEADER } from '../../common/admin-headers.ts';
import { Refusal } from '../../common/refusal.ts';
import type { NodeConfig } from '../node-config.ts';

/** Names under these suffixes cannot be registered publicly. */
const PRIVATE_NAME = /\.(localhost|localdomain|local|internal|test|lan|svc|home\.arpa)$/;

/** The source of the host names that a node knows as its own. */
export interface NamedNode {
  readonly settings: NodeConfig;
  readonly members: { readonly configs: readonly { readonly host: string }[] };
}

/**
 * - known: only the node's own host names.
 * - any: programs may use other names too, such as a load balancer's. A page can imitate a
 *   program, so this is only for routes from which a page gains nothing.
 */
export type HostRule = 'known' | 'any';

/**
 * Returns the refusal for a request that must not be answered.
 *
 * @param node undefined while the node is starting
 */
export function refusalOfOrigin(
  request: IncomingMessage,
  node: NamedNode | undefined,
  { hosts, isFromOwnPage }: { readonly hosts: HostRule; readonly isFromOwnPage: boolean },
): Refusal | undefined {
  const { host = '', origin } = request.headers;
  const name = nameIn(host);
  // Over TLS the certificate proves the name.
  const isProved = isSecure(request.socket) || isKnownName(name, node);
  if (!isProved && (hosts === 'known' || isFromBrowser(request))) {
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
 * Guards a request that a link or an image must not trigger. It has to come from a program, from
 * the address bar, or from a page of this node.
 *
 * @throws Refusal
 */
export function checkIntended(request: IncomingMessage): void {
  const { host, origin, referer = '', 'sec-fetch-site': site } = request.headers;
  if (!isFromBrowser(request) || request.headers[CHANGE_HEADER] !== undefined) return;
  // Browsers send Sec-Fetch-Site only over HTTPS and to loopback.
  const page = origin ?? referer;
  const isOwn =
    site === undefined
      ? URL.canParse(page) && new URL(page).host === host
      : !isFromOtherSite(request);
  if (!isOwn) throw sentByPage();
}

export function hasOtherOrigin({ headers: { host, origin } }: IncomingMessage): boolean {
  return origin !== undefined && origin.replace(/^https?:\/\//, '') !== host;
}

export function isFromOtherSite({ headers }: IncomingMessage): boolean {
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
  const members = node?.members.configs ?? [];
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

export function isSecure(socket: IncomingMessage['socket']): socket is TLSSocket {
  return 'encrypted' in socket && socket.encrypted === true;
}

export function isLoopback(address: string): boolean {
  return address === '::1' || /^(::ffff:)?127\./.test(address);
}

/** Whether a password in this request was safe from eavesdroppers. */
export function isConfidential({ socket }: IncomingMessage): boolean {
  return isSecure(socket) || isLoopback(socket.remoteAddress ?? '');
}

/** From this machine, and not through a proxy or under a DNS name that another party controls. */
export function isLocal({ socket, headers: { host = '' } }: IncomingMessage): boolean {
  const isLocalName = /^(localhost|[\d.]+|\[[\da-f:.]+\])(:\d+)?$/i.test(host);
  return isLocalName && isLoopback(socket.remoteAddress ?? '');
}
