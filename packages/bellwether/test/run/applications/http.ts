import { setTimeout as sleep } from 'node:timers/promises';
import { type Address, Unavailable } from './application.ts';

/** Longer than a request waits for the program. */
const REQUEST_MS_MAX = 90_000;
/** Bellwether's own answers. */
const UNAVAILABLE = [502, 503];
const TOO_MANY_REQUESTS = 429;

export type Fields = Readonly<Record<string, string>>;

export interface Call {
  /** Makes it a POST. */
  readonly body?: string | Buffer | FormData;
  readonly headers?: Fields;
}

/** Returns the whole body of a successful response. It obeys the program's rate limit. */
export async function call(via: Address, path: string, options: Call = {}): Promise<Buffer> {
  const method = options.body === undefined ? 'GET' : 'POST';
  const url = `http://${via.host}:${via.port}${path}`;
  const { response, bytes } = await exchange(url, { ...options, method });
  if (response.ok) return bytes;
  if (response.status === TOO_MANY_REQUESTS) {
    await sleep(1000 * Number(response.headers.get('retry-after') ?? 1));
    return call(via, path, options);
  }
  const message = `${method} ${url}: ${response.status} ${bytes.toString().slice(0, 300)}`;
  throw UNAVAILABLE.includes(response.status) ? new Unavailable(message) : new Error(message);
}

async function exchange(url: string, init: RequestInit) {
  try {
    const response = await fetch(url, { ...init, signal: AbortSignal.timeout(REQUEST_MS_MAX) });
    return { response, bytes: Buffer.from(await response.arrayBuffer()) };
  } catch (error) {
    const { message, cause = message } = error as Error;
    throw new Unavailable(`${init.method} ${url}: ${String(cause)}`);
  }
}

export async function callForJson<T>(via: Address, path: string, options?: Call): Promise<T> {
  return JSON.parse((await call(via, path, options)).toString()) as T;
}

export function json(value: unknown, headers: Fields = {}): Call {
  return {
    body: JSON.stringify(value),
    headers: { ...headers, 'content-type': 'application/json' },
  };
}

/** A form with one file. */
export function form(field: string, name: string, bytes: Buffer): FormData {
  const body = new FormData();
  body.set(field, new Blob([Uint8Array.from(bytes)], { type: 'application/octet-stream' }), name);
  return body;
}
