import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { extname, join } from 'node:path';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { send, TEXT } from '../http/bodies.ts';

const INDEX = 'index.html';
const NOT_BUILT = 'the pages are not built: run "npm run build"\n';

const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html;charset=utf-8',
  '.js': 'text/javascript;charset=utf-8',
  '.css': 'text/css;charset=utf-8',
  '.svg': 'image/svg+xml',
};

interface Page {
  readonly type: string;
  readonly bytes: Buffer;
  readonly etag: string;
  /** Compressed on first use. */
  packed: Promise<Buffer> | undefined;
}

/** The dashboard's static files, read on first use and again after a rebuild. */
export class Pages {
  readonly #directory: string;
  #pages: ReadonlyMap<string, Page> = new Map();
  #builtMs = 0;

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** A request path is only looked up in the map, and never opened. */
  has(path: string): boolean {
    return this.#current.has(nameOf(path));
  }

  async serve(
    path: string,
    policy: string,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<void> {
    const name = nameOf(path);
    const page = this.#current.get(name);
    if (page === undefined) {
      return send(response, 404, TEXT, this.#pages.size === 0 ? NOT_BUILT : 'not found\n');
    }
    const { type, bytes, etag } = page;
    // The content of a file with a hash in its name never changes.
    const isLasting = name.startsWith('assets/');
    const headers = {
      'Content-Type': type,
      'Cache-Control': isLasting ? 'public, max-age=31536000, immutable' : 'no-cache',
      'Content-Security-Policy': policy,
      'Referrer-Policy': 'no-referrer',
      'X-Content-Type-Options': 'nosniff',
      ETag: etag,
      Vary: 'Accept-Encoding',
    };
    if (request.headers['if-none-match'] === etag) {
      response.writeHead(304, headers).end();
      return;
    }
    const takesPacked = /\bgzip\b/.test(request.headers['accept-encoding'] ?? '');
    const body = takesPacked ? await (page.packed ??= promisify(gzip)(bytes)) : bytes;
    response.writeHead(200, {
      ...headers,
      ...(takesPacked && { 'Content-Encoding': 'gzip' }),
      'Content-Length': body.length,
    });
    response.end(request.method === 'HEAD' ? undefined : body);
  }

  get #current(): ReadonlyMap<string, Page> {
    const builtMs = statSync(join(this.#directory, INDEX), { throwIfNoEntry: false })?.mtimeMs;
    if (builtMs !== undefined && builtMs !== this.#builtMs) {
      const names = filesBelow(this.#directory, '');
      this.#pages = new Map(names.map((name) => [name, readPage(join(this.#directory, name))]));
      this.#builtMs = builtMs;
    }
    return this.#pages;
  }
}

const nameOf = (path: string): string => (path === '/' ? INDEX : path.slice(1));

function filesBelow(root: string, directory: string): readonly string[] {
  const entries = readdirSync(join(root, directory), { withFileTypes: true });
  return entries.flatMap((entry) => {
    const name = directory === '' ? entry.name : `${directory}/${entry.name}`;
    return entry.isDirectory() ? filesBelow(root, name) : [name];
  });
}

function readPage(file: string): Page {
  const bytes = readFileSync(file);
  const hash = createHash('sha256').update(bytes).digest('base64url').slice(0, 16);
  const type = TYPES[extname(file)] ?? 'application/octet-stream';
  return { type, bytes, etag: `"${hash}"`, packed: undefined };
}
