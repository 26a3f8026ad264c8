/* Requests to the Kubernetes API server, as a service account. */
import { readFileSync } from 'node:fs';
import type { Agent, IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { withNodeRules } from '@bellwether/basics';
import { STORE_LIMITS } from './limits.ts';

export interface ApiReply {
  readonly status: number;
  /** Undefined unless it is JSON. */
  readonly body: unknown;
  /** True if an earlier attempt got no reply, and so may have had its effect. */
  readonly isRepeated: boolean;
}

interface ApiRequest {
  readonly method: 'GET' | 'PUT';
  readonly path: string;
  readonly body?: object;
  readonly signal: AbortSignal;
}

/** Synchronous, because the files are in memory and a stuck disk may occupy the thread pool. */
export function readAccountFile(directory: string, file: 'token' | 'ca.crt' | 'namespace'): string {
  const path = join(directory, file);
  try {
    return readFileSync(path, 'utf8').trim();
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    const remedy = 'Set automountServiceAccountToken: true in the pod';
    throw new Error(`cannot read the service account's ${path} (${code}). ${remedy}`, { cause });
  }
}

export class KubernetesApi {
  readonly #https = process.getBuiltinModule('node:https');
  readonly #agent: Agent = new this.#https.Agent({
    keepAlive: true,
    maxFreeSockets: 1,
    timeout: STORE_LIMITS.idleConnectionMs,
  });
  readonly #server: string;
  readonly #directory: string;

  constructor(server: string, directory: string) {
    this.#server = server.replace(/\/$/, '');
    this.#directory = directory;
  }

  /** Reads the token and the authority's certificate each time, because the kubelet rotates them. */
  async request(request: ApiRequest): Promise<ApiReply> {
    const token = readAccountFile(this.#directory, 'token');
    const reply = await this.#send(request, token, 1);
    if (reply.status !== 401 || reply.isRepeated) return reply;
    const renewed = readAccountFile(this.#directory, 'token');
    return renewed === token ? reply : this.#send(request, renewed, 1);
  }

  async #send(request: ApiRequest, token: string, attempt: 1 | 2): Promise<ApiReply> {
    const { method, path, body, signal } = request;
    signal.throwIfAborted();
    const outgoing = this.#https.request(this.#server + path, {
      method,
      agent: this.#agent,
      // In a list, because Node.js takes an empty text for its own public CAs.
      ...withNodeRules({ ca: [readAccountFile(this.#directory, 'ca.crt')] }),
      headers: {
        accept: 'application/json',
        authorization: `Bearer ${token}`,
        'content-type': 'application/json',
        'user-agent': 'bellwether',
      },
    });
    // As an option, the signal would also close the connection after this request has ended.
    const abort = (): void => void outgoing.destroy();
    signal.addEventListener('abort', abort);
    try {
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        outgoing.on('response', resolve).on('error', reject);
        outgoing.end(body && JSON.stringify(body));
      });
      const status = response.statusCode ?? 0;
      return { status, body: await jsonOf(response), isRepeated: attempt > 1 };
    } catch (cause) {
      signal.throwIfAborted();
      const error = cause as NodeJS.ErrnoException;
      const isStale = outgoing.reusedSocket && /^(ECONNRESET|EPIPE)$/.test(error.code ?? '');
      if (isStale && attempt === 1) return await this.#send(request, token, 2);
      throw this.#explain(error);
    } finally {
      signal.removeEventListener('abort', abort);
    }
  }

  #explain(cause: NodeJS.ErrnoException): Error {
    const remedy = /CERT|SIGNATURE/.test(cause.code ?? '')
      ? `Check its address, and ${join(this.#directory, 'ca.crt')}`
      : 'Check that it runs, and that no NetworkPolicy blocks it';
    const fault = `the request to the API server at ${this.#server} failed`;
    return new Error(`${fault} (${cause.message || cause.code}). ${remedy}`, { cause });
  }
}

async function jsonOf(response: AsyncIterable<Buffer>): Promise<unknown> {
  const { responseBytesMax } = STORE_LIMITS;
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response) {
    bytes += chunk.length;
    if (bytes > responseBytesMax) throw new Error(`its reply exceeds ${responseBytesMax} bytes`);
    chunks.push(chunk);
  }
  try {
    return JSON.parse(Buffer.concat(chunks).toString());
  } catch {
    return undefined;
  }
}
