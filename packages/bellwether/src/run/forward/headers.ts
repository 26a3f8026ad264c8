/* The header fields of forwarded messages, as lists in the form of `rawHeaders`. */
import { type IncomingMessage, type OutgoingMessage, validateHeaderValue } from 'node:http';
import { type BlockList, isIPv6 } from 'node:net';
import { plainAddress } from '../../common/addresses.ts';
import { isRemote } from './remote-clients.ts';

/** They describe one connection: RFC 9110, section 7.6.1. */
const HOP_BY_HOP = new Set(['connection', 'keep-alive', 'proxy-connection', 'upgrade']);
/** A client cannot remove these by naming them in Connection. */
const ESSENTIAL = new Set(['host', 'content-length', 'transfer-encoding']);
/** The fields in which a proxy states the client's address. */
const OF_ADDRESS = new Set(['x-forwarded-for', 'x-real-ip', 'forwarded']);
/** All fields that a program may believe because they seem to come from its proxy. */
const CLAIMS = [
  /^(x-(original-)?)?forwarded(-|$)/,
  /(^|-)(real|client|connecting)-ip$/,
  /^(x-(url-)?scheme|front-end-https|x-envoy-(external-address|internal))$/,
  /^((x-)?remote-(addr|user|groups?|name|email)$|x-webauth-|x-auth-request-)/,
];
/** The client's response has its own. Node.js refuses to announce trailers unless it is chunked. */
const FRAMING = new Set(['transfer-encoding', 'content-length', 'trailer']);
/** Node.js would send a chunked body for any other method, which WSGI servers refuse. */
const WITHOUT_BODY = new Set(['GET', 'HEAD', 'DELETE', 'OPTIONS', 'TRACE']);

export const hasBody = ({ headers }: IncomingMessage): boolean =>
  headers['transfer-encoding'] !== undefined || Number(headers['content-length']) > 0;

export const expectsContinue = ({ headers, httpVersion }: IncomingMessage): boolean =>
  httpVersion === '1.1' && /\b100-continue\b/i.test(headers.expect ?? '');

/** CGI and WSGI make no difference between a hyphen and an underscore. */
const isClaim = (name: string): boolean => CLAIMS.some((it) => it.test(name.replaceAll('_', '-')));

/** With any other coding, the program would read the body as a further request. */
export const isFramed = ({ headers }: IncomingMessage): boolean =>
  /(^|,)[ \t]*chunked$/i.test(headers['transfer-encoding'] ?? 'chunked');

/** `trusted`: `--trust-proxy` names the client. `local`: it does not, but the client is on loopback. */
export type Standing = 'trusted' | 'local' | 'stranger';

export function standingOf({ socket }: IncomingMessage, proxies: BlockList): Standing {
  const address = plainAddress(socket.remoteAddress ?? '');
  if (address !== '' && proxies.check(address, isIPv6(address) ? 'ipv6' : 'ipv4')) return 'trusted';
  return isRemote(socket) ? 'stranger' : 'local';
}

/** The names that are dropped for each kind of client. */
const IS_FORGED: Readonly<Record<Standing, (name: string) => boolean>> = {
  // A proxy that replaces a field overlooks its spelling with underscores.
  trusted: (name) => OF_ADDRESS.has(name) || (name.includes('_') && isClaim(name)),
  local: () => false,
  stranger: isClaim,
};

/** The fields that are added to state the client's address. */
function addressFields({ headers, socket }: IncomingMessage, standing: Standing): string[] {
  const client = plainAddress(socket.remoteAddress ?? 'unknown');
  const stated = standing === 'stranger' ? {} : headers;
  const { 'x-forwarded-for': chain, 'x-real-ip': realIp, forwarded } = stated;
  // A proxy that extends X-Forwarded-For may pass on the X-Real-IP of its client.
  const earlier = String(chain ?? realIp ?? '');
  const origin = earlier.slice(earlier.lastIndexOf(',') + 1).trim() || client;
  if (standing === 'local') {
    // Loopback in one field would contradict what a proxy has stated in another.
    if (earlier === '' && Object.keys(headers).some(isClaim)) return [];
    const ofChain = chain === undefined ? ['X-Forwarded-For', origin] : [];
    return realIp === undefined ? [...ofChain, 'X-Real-IP', origin] : ofChain;
  }
  const list = ['X-Forwarded-For', earlier ? `${earlier}, ${client}` : client, 'X-Real-IP', origin];
  const node = isIPv6(client) ? `"[${client}]"` : client;
  return forwarded ? [...list, 'Forwarded', `${forwarded}, for=${node}`] : list;
}

export function requestHeaders(request: IncomingMessage, standing: Standing): string[] {
  const { headers, method } = request;
  const isChunked = headers['transfer-encoding'] !== undefined;
  const isDropped = (name: string): boolean =>
    (name === 'trailer' && !isChunked) || name === 'content-length' || IS_FORGED[standing](name);
  const list = [...endToEnd(request, isDropped), ...addressFields(request, standing)];
  if (headers.host === undefined) list.push('Host', 'localhost');
  const isEmpty = !isChunked && !WITHOUT_BODY.has(method!);
  return withLength(list, lengthOf(request) ?? (isEmpty ? '0' : undefined));
}

/** Some programs merge trailers into the header, so none may replace what the supervisor states. */
export function passTrailers(from: IncomingMessage, to: OutgoingMessage): void {
  if (from.rawTrailers.length === 0) return;
  const fields = Object.entries(from.trailers).filter(
    ([name]) => !HOP_BY_HOP.has(name) && !ESSENTIAL.has(name) && !isClaim(name),
  ) as [string, string][];
  try {
    for (const [name, value] of fields) validateHeaderValue(name, value);
    to.addTrailers(fields);
  } catch {
    // The body is complete without them.
  }
}

/**
 * @param host the one that the client has asked for
 * @param target the program's own port
 */
export function responseHeaders(
  response: IncomingMessage,
  host: string | undefined,
  target: number,
): string[] {
  const fields = endToEnd(response, (name) => FRAMING.has(name));
  const { location } = response.headers;
  if (location !== undefined && host !== undefined) {
    const at = fields.findIndex((text, it) => it % 2 === 0 && text.toLowerCase() === 'location');
    if (at >= 0) fields[at + 1] = publicLocation(location, host, target);
  }
  return withLength(fields, lengthOf(response));
}

/** Servers such as nginx put the port on which they listen into a redirect. No client reaches it. */
function publicLocation(location: string, host: string, target: number): string {
  const own = `http://${host.replace(/:\d+$/, '')}:${target}/`.toLowerCase();
  const isOwn = location.slice(0, own.length).toLowerCase() === own;
  return isOwn ? `http://${host}/${location.slice(own.length)}` : location;
}

/** Chunks take precedence: RFC 9112, section 6.3. */
export const lengthOf = ({ headers }: IncomingMessage): string | undefined =>
  headers['transfer-encoding'] === undefined ? headers['content-length'] : undefined;

/** It comes last, because Node.js changes the bytes of a Content-Disposition that follows it. */
function withLength(fields: string[], length: string | undefined): string[] {
  if (length !== undefined) fields.push('Content-Length', length);
  return fields;
}

/** A message's start line and fields, as on the wire. */
export function headOf(startLine: string, fields: readonly string[]): Buffer {
  const lines = fields.map((text, at) => (at % 2 === 0 ? `${text}: ` : `${text}\r\n`));
  return Buffer.from(`${startLine}\r\n${lines.join('')}\r\n`, 'latin1');
}

/** The fields without those that `isDropped` names in lower case, or that are for one connection. */
export function endToEnd(message: IncomingMessage, isDropped: (name: string) => boolean): string[] {
  const { rawHeaders } = message;
  const named = message.headers.connection?.toLowerCase().split(/\s*,\s*/) ?? [];
  const list: string[] = [];
  for (let at = 0; at < rawHeaders.length; at += 2) {
    const name = rawHeaders[at]!.toLowerCase();
    const isOfHop = HOP_BY_HOP.has(name) || (named.includes(name) && !ESSENTIAL.has(name));
    if (!isOfHop && !isDropped(name)) list.push(rawHeaders[at]!, rawHeaders[at + 1]!);
  }
  return list;
}
