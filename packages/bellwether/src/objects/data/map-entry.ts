/*
 * A map entry is the znode `<root>/maps/<map>/<key>`. Its data is the value as JSON. If the entry
 * expires, `@<ms since 1970> ` comes first.
 */
import { kindOf } from '@bellwether/basics';
import { ClusterError } from '@bellwether/cluster';
import { DATA_LIMITS } from './limits.ts';

/** The contents of an entry's znode. Most replicas read few entries, so it is parsed on demand. */
export class Entry {
  readonly text: string;
  /** In ms since 1970. Undefined if it never expires. */
  readonly expiresAtMs: number | undefined;
  #value: unknown;

  constructor(text: string, expiresAtMs: number | undefined) {
    this.text = text;
    this.expiresAtMs = expiresAtMs;
  }

  /** Deeply frozen. Undefined if the text is not JSON. */
  get value(): unknown {
    return (this.#value ??= freeze(valueOf(this)));
  }
}

/** Stands for any znode that does not hold JSON. */
export const NOT_JSON = new Entry('', undefined);

/** For each UTF-16 code unit. It saves counting the bytes of most texts. */
export const UTF8_BYTES_MAX = 3;

export const EXPIRY = /^@(\d+) /;

export function parseEntry(text: string): Entry {
  const expiry = text.startsWith('@') ? EXPIRY.exec(text) : null;
  const entry = new Entry(text, expiry === null ? undefined : Number(expiry[1]));
  return valueOf(entry) === undefined ? NOT_JSON : entry;
}

function valueOf({ text, expiresAtMs }: Entry): unknown {
  try {
    return JSON.parse(expiresAtMs === undefined ? text : text.slice(text.indexOf(' ')));
  } catch {
    return undefined;
  }
}

/** @param json the result of `toJson` */
export function makeEntry(json: string, expiresAtMs: number | undefined): Entry {
  return new Entry(expiresAtMs === undefined ? json : `@${expiresAtMs} ${json}`, expiresAtMs);
}

/** Returns the entry unless it has expired. */
export function unexpired(entry: Entry | undefined, wallMs: () => number): Entry | undefined {
  if (entry?.expiresAtMs === undefined) return entry;
  return entry.expiresAtMs > wallMs() ? entry : undefined;
}

/**
 * Serializes a value. Throws BAD_OPTIONS if JSON would change it, and PROPOSAL_TOO_LARGE.
 *
 * @param describe names the entry for an error message
 */
export function toJson(value: unknown, describe: () => string): string {
  const problem = findProblem(value, 0);
  if (problem !== undefined) {
    const remedy = 'store JSON values, or give the map a codec';
    throw new ClusterError('BAD_OPTIONS', `${describe()}: value${problem}; ${remedy}`);
  }
  const json = JSON.stringify(value);
  if (json.length * UTF8_BYTES_MAX <= DATA_LIMITS.valueBytesMax) return json;
  const bytes = Buffer.byteLength(json);
  if (bytes <= DATA_LIMITS.valueBytesMax) return json;
  throw new ClusterError(
    'PROPOSAL_TOO_LARGE',
    `${describe()}: the value has ${bytes} bytes as JSON; the limit is ${DATA_LIMITS.valueBytesMax}`,
  );
}

const TOO_DEEP = ` is circular, or nested more than ${DATA_LIMITS.valueDepthMax} deep`;

/** Describes the first part that JSON cannot hold, such as `.users[2] is NaN`. */
function findProblem(value: unknown, depth: number): string | undefined {
  if (typeof value === 'string' || typeof value === 'boolean' || value === null) return undefined;
  if (typeof value === 'number') return Number.isFinite(value) ? undefined : ` is ${value}`;
  if (typeof value !== 'object') return ` is ${kindOf(value)}`;
  if (depth === DATA_LIMITS.valueDepthMax) return TOO_DEEP;
  const isArray = Array.isArray(value);
  if (!isArray && !isPlain(value)) return ` is an instance of ${value.constructor?.name}`;
  for (const [name, part] of isArray ? value.entries() : Object.entries(value)) {
    // JSON omits such a property, and it reads as undefined again.
    if (part === undefined && !isArray) continue;
    const problem = findProblem(part, depth + 1);
    if (problem === TOO_DEEP) return problem;
    if (problem !== undefined) return `${isArray ? `[${name}]` : `.${name}`}${problem}`;
  }
  return undefined;
}

/** Also accepts the plain objects of another realm, which some test runners create. */
function isPlain(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

/** Not recursive, because an edited znode may be nested deeper than the stack. */
function freeze(value: unknown): unknown {
  for (const open = [value]; open.length > 0;) {
    const next = open.pop();
    if (typeof next !== 'object' || next === null) continue;
    for (const part of Object.values(Object.freeze(next))) open.push(part);
  }
  return value;
}
