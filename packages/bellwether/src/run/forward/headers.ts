/* The header fields of forwarded messages, as lists in the form of `rawHeaders`. */
import { type IncomingMessage, type OutgoingMessage, validateHeaderValue } from 'node:http';
import { type BlockList, isIPv6 } from 'node:net';
import { plainAddress } from '../../common/addresses.ts';

/** They describe one connection: RFC 9110, section 7.6.1. */
const HOP_BY_HOP = new Set(['connection', 'keep-alive', 'proxy-connection', 'upgrade']);
/** A client cannot remove these by naming them in Connection. */
const ESSENTIAL = new Set(['host', 'content-length', 'transfer-encoding']);
/** The fields in which a proxy states the client's address. */
const OF_ADDRESS = new Set(['x-forwarded-for', 'x-real-ip', 'forwarded']);
/** The client's response has its own. Node.js refuses to announce trailers unless it is chunked. */
const FRAMING = new Set(['transfer-encoding', 'content-length', 'trailer']);
/** Node.js would send a chunked body for any other method, which WSGI servers refuse. */
const WITHOUT_BODY = new Set(['GET', 'HEAD', 'DELETE', 'OPTIONS', 'TRACE']);

export const hasBody = ({ headers }: IncomingMessage): boolean =>
  headers['transfer-encoding'] !== undefined || Number(headers['content-length']) > 0;

export const expectsContinue = ({ headers, httpVersion }: IncomingMessage): boolean =>
  httpVersion === '1.1' && /\b100-continue\b/i.test(headers.expect ?? '');

/** CGI and WSGI make no difference between a hyphen and an underscore. */
const statesAddress = (name: string): boolean => OF_ADDRESS.has(name.replaceAll('_', '-'));

/** With any other coding, the program would read the body as a further request. */
export const isFramed = ({ headers }: IncomingMessage): boolean =>
  /(^|,)[ \t]*chunked$/i.test(headers['transfer-encoding'] ?? 'chunked');

export function isTrusted({ socket }: IncomingMessage, proxies: BlockList): boolean {
  const address = plainAddress(socket.remoteAddress ?? '');
  return address !== '' && proxies.check(address, isIPv6(address) ? 'ipv6' : 'ipv4');
}

/**
 * States the client's address. What the client itself has stated is dropped, unless it is a trusted
 * proxy. The other `X-Forwarded-` fields pass, as they would without a supervisor.
 */
export function requestHeaders(request: IncomingMessage, proxies: BlockList): string[] {
  const { headers, method, socket } = request;
  const client = plainAddress(socket.remoteAddress ?? 'unknown');
  const isChunked = headers['transfer-encoding'] !== undefined;
  const isDropped = (name: string): boolean =>
    (name === 'trailer' && !isChunked) || name === 'content-length' || statesAddress(name);
  const list = endToEnd(request, isDropped);
  const { 'x-forwarded-for': chain, 'x-real-ip': realIp, forwarded } = headers;
  const isKept = (chain ?? realIp ?? forwarded) !== undefined && isTrusted(request, proxies);
  const earlier = isKept ? (chain ?? realIp) : undefined;
  const origin = String((isKept && realIp) || (earlier ?? client));
  list.push('X-Forwarded-For', earlier ? `${String(earlier)}, ${client}` : client);
  list.push('X-Real-IP', origin.slice(origin.lastIndexOf(',') + 1).trim());
  if (isKept && forwarded) {
    list.push('Forwarded', `${forwarded}, for=${isIPv6(client) ? `"[${client}]"` : client}`);
  }
  if (headers.host === undefined) list.push('Host', 'localhost');
  const isEmpty = !isChunked && !WITHOUT_BODY.has(method!);
  return withLength(list, lengthOf(request) ?? (isEmpty ? '0' : undefined));
}

/** Some programs merge trailers into the header, so none may replace what the supervisor states. */
export function passTrailers(from: IncomingMessage, to: OutgoingMessage): void {
  if (from.rawTrailers.length === 0) return;
  const fields = Object.entries(from.trailers).filter(
    ([name]) => !HOP_BY_HOP.has(name) && !ESSENTIAL.has(name) && !statesAddress(name),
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
