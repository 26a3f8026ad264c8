/*
 * A map entry is the znode `<root>/maps/<map>/<key>`. Its data is the value as JSON. If the entry
 * expires, `@<ms since 1970> ` comes first.
 */
import { kindOf } from '@bellwether/basics';
import { ClusterError } from '@bellwether/cluster';
import { DATA_LIMITS } from './limits.ts';

/** The contents of an entry's znode. */
export interface Entry {
  readonly text: string;
  /** Deeply frozen. Undefined if the text is not JSON. */
  readonly value: unknown;
  /** In ms since 1970, or Infinity. */
  readonly expiresAtMs: number;
}

export const EXPIRY = /^@(\d+) /;

export function parseEntry(text: string): Entry {
  const expiry = text.startsWith('@') ? EXPIRY.exec(text) : null;
  try {
    const value = freeze(JSON.parse(expiry === null ? text : text.slice(expiry[0].length)));
    return { text, value, expiresAtMs: expiry === null ? Infinity : Number(expiry[1]) };
  } catch {
    return { text, value: undefined, expiresAtMs: Infinity };
  }
}

/** @param json the result of `toJson` */
export function makeEntry(json: string, expiresAtMs: number): Entry {
  return parseEntry(expiresAtMs === Infinity ? json : `@${expiresAtMs} ${json}`);
}

/** Returns the entry unless it has expired. */
export function unexpired(entry: Entry | undefined, wallMs: () => number): Entry | undefined {
  if (entry === undefined || entry.expiresAtMs === Infinity) return entry;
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

function freeze(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  for (const part of Object.values(value)) freeze(part);
  return Object.freeze(value);
}
