/* The one HTTP client of the command line. Unlike `fetch`, `node:http` reaches every port. */
import { type ClientRequest, type IncomingMessage, request as httpRequest } from 'node:http';
import { request as httpsRequest, type RequestOptions } from 'node:https';
import { Readable } from 'node:stream';
import { checkServerIdentity, type ConnectionOptions } from 'node:tls';
import { AddressBook, lookupIn, names, serverNameFor, TlsError } from '@bellwether/basics';
import { CHANGE_HEADER, SASL_HEADER } from '../../common/admin-headers.ts';
import { UserError } from '../../common/user-error.ts';
import { nameOf } from '../ask-word.ts';
import { whyUnanswered } from '../dial-server.ts';
import { ServerTls } from '../server-tls.ts';
import { type LoginOptions, saslLoginOf } from '../login.ts';
import { NoAnswer, noAnswerBecause, noAnswerWithin } from '../no-answer.ts';
import { type AdminEndpoint, withoutTls } from './admin-endpoint.ts';

export interface AdminRequest {
  readonly method: 'GET' | 'POST';
  /** Relative to the endpoint's path, with its query. */
  readonly command: string;
  /** Idle timeout; the name lookup does not count. */
  readonly timeoutMs: number;
  readonly login?: LoginOptions;
  readonly body?: AsyncIterable<Uint8Array> | undefined;
  /**
   * secret: it carries znodes, and does not fall back from HTTPS to HTTP across a network.
   * public: it may. Its login is optional, and never crosses a network in plaintext.
   */
  readonly content: 'secret' | 'public';
}

export type JsonFields = Readonly<Record<string, unknown>>;

const PORT = 'its admin port';
const JSON_BYTES_MAX = 16 * 1024 * 1024;

/**
 * Sends a request, and resolves when the response begins. The caller reads or destroys it.
 *
 * @throws NoAnswer; UserError for a malformed login
 */
export async function askAdmin(
  endpoint: AdminEndpoint,
  request: AdminRequest,
): Promise<IncomingMessage> {
  try {
    return await send(endpoint, request);
  } catch (error) {
    if (error instanceof NoAnswer || error instanceof UserError) throw error;
    const cause = await causeOf(error as Error, endpoint);
    if (!(cause instanceof TlsError)) throw noAnswerBecause(cause, PORT);
    const mayFallBack = endpoint.isLocal || endpoint.allowsHttp || request.content === 'public';
    if (cause.failure === 'plainServer' && mayFallBack && request.body === undefined) {
      return await askAdmin(withoutTls(endpoint), request);
    }
    const noAnswer = noAnswerBecause(cause);
    throw new NoAnswer(
      noAnswer.code,
      noAnswer.reason,
      TLS_ADVICE[cause.failure] ?? noAnswer.advice,
      cause,
    );
  }
}

const TLS_ADVICE: Readonly<Partial<Record<TlsError['failure'], string>>> = {
  tlsServer: 'give the CA of the admin server with --admin-ca FILE, or use an https:// URL',
  plainServer: "run this on the node's machine, or accept plaintext with --admin http://HOST:PORT",
  unknownAuthority: 'pass the CA certificate with --ca FILE, or --admin-ca FILE',
  certificateRequired: 'pass a client certificate with --cert FILE, or --admin-cert FILE',
  wrongName: 'use a name in --server or --admin that its certificate lists',
};

/** Reads a response and closes its connection. Anything but a JSON object has no fields. */
export async function fieldsOf(response: IncomingMessage): Promise<JsonFields> {
  const { socket } = response;
  const chunks: Buffer[] = [];
  let bytes = 0;
  try {
    for await (const chunk of response as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      if (bytes > JSON_BYTES_MAX) return {};
      chunks.push(chunk);
    }
    return { ...(JSON.parse(Buffer.concat(chunks).toString('utf8')) as object) };
  } catch {
    return {};
  } finally {
    // A refusal may arrive before the whole request is sent.
    socket.destroy();
  }
}

async function send(endpoint: AdminEndpoint, request: AdminRequest): Promise<IncomingMessage> {
  const { body, timeoutMs } = request;
  const outgoing = open(endpoint, request, await names.find(endpoint.host));
  return await new Promise((resolve, reject) => {
    outgoing.on('response', resolve).on('error', reject);
    outgoing.on('timeout', () => outgoing.destroy(noAnswerWithin(timeoutMs, PORT)));
    if (body === undefined) return void outgoing.end();
    const source = Readable.from(body, { objectMode: false });
    source.on('error', (error) => outgoing.destroy(error)).pipe(outgoing);
    outgoing.on('close', () => source.destroy());
  });
}

function open(
  endpoint: AdminEndpoint,
  request: AdminRequest,
  addresses: readonly string[],
): ClientRequest {
  const { host, port, path, tls, localAddress } = endpoint;
  const options: RequestOptions = {
    host,
    port,
    localAddress,
    lookup: lookupIn(new AddressBook(() => Promise.resolve(addresses))),
    method: request.method,
    path: `${path}/${request.command}`,
    headers: headersOf(endpoint, request),
    timeout: request.timeoutMs,
    agent: false,
  };
  if (tls === undefined) return httpRequest(options);
  return httpsRequest({ ...options, ...tls.options, ...identityCheckOf(endpoint) });
}

function headersOf(endpoint: AdminEndpoint, request: AdminRequest): Record<string, string> {
  const isPrivate = endpoint.isLocal || endpoint.tls !== undefined;
  const login = (isPrivate || request.content === 'secret' ? request.login : undefined) ?? {};
  const [first, second] = [login.auth, saslLoginOf(login) && login.sasl].filter(Boolean);
  // A header holds bytes. The address and the certificate count whichever scheme is named.
  const digest = (proof: string): string => `digest ${Buffer.from(proof).toString('latin1')}`;
  return {
    Host: nameOf(endpoint),
    Authorization: first === undefined ? 'ip' : digest(first),
    ...(second !== undefined && { [SASL_HEADER]: digest(second) }),
    // A server that closed the connection after an early refusal would cut off its own response.
    Connection: 'keep-alive',
    [CHANGE_HEADER]: 'yes',
  };
}

/** The certificate may be for the node's name where the endpoint is an address of that node. */
function identityCheckOf({
  host,
  tls,
  nodeName = host,
}: AdminEndpoint): Pick<ConnectionOptions, 'servername' | 'checkServerIdentity'> {
  const check = tls?.options.checkServerIdentity ?? checkServerIdentity;
  return {
    servername: serverNameFor(nodeName).servername ?? '',
    checkServerIdentity: (_host, certificate) =>
      check(host, certificate) && check(nodeName, certificate),
  };
}

/** A port closes a connection silently if it is in plaintext or has a refused certificate. */
function causeOf(error: Error, endpoint: AdminEndpoint): Promise<Error> {
  const { host, port, tls } = endpoint;
  const options = tls && { ...tls.options, ...identityCheckOf(endpoint) };
  const server = { host, port, ...(options && { tls: new ServerTls(options) }) };
  return new Promise((resolve) => whyUnanswered(server, error, resolve));
}
