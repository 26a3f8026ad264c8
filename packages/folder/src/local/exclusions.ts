/* Which names stay on their machine. */
import { bytesOfText } from '../paths.ts';

/** An operator creates it in the folder that is to replace the cluster's. */
export const ADOPT_MARKER = '.bellwether-adopt';

const ALWAYS = [`/${ADOPT_MARKER}`, '/lost+found'];

/** The files that SQLite keeps beside a database. */
export const COMPANION = /(?<=[^/])-(wal|shm|journal)$/;

/**
 * Patterns are as in .gitignore, without negation and character classes: one with a slash before its
 * end starts at the folder, and any other matches a name at any depth.
 *
 * @returns a test of paths, which also matches everything below a match
 */
export function exclusionsOf(patterns: readonly string[]): RegExp {
  const sources = [...ALWAYS, ...patterns].map((pattern) => {
    const body = bytesOfText(pattern).replace(/^\.\//, '/').replace(/\/+$/, '');
    const start = body.includes('/') ? '' : '(?:.*/)?';
    return start + body.replace(/^\//, '').replaceAll(/\*\*\/|\*\*|[^\w/]/g, sourceOf);
  });
  return new RegExp(`^[^/]+/(?:${sources.join('|')})(?:/|$)`, 's');
}

const WILDCARDS: Readonly<Record<string, string>> = {
  '**/': '(?:.*/)?',
  '**': '.+',
  '*': '[^/]*',
  '?': '[^/]',
};

const sourceOf = (part: string): string => WILDCARDS[part] ?? `\\${part}`;
