import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const SKIPPED: ReadonlySet<string> = new Set(['dist', 'node_modules', 'testdata']);
/** The copy of the manual that `npm pack` leaves. */
const PACKED_MANUAL = /packages[\\/]bellwether[\\/](docs|deploy|\w+\.md)$/;

/** Names of the directories in `directory`, sorted. */
export function directoriesIn(directory: string): readonly string[] {
  if (!existsSync(directory)) return [];
  return readdirSync(directory, { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && !SKIPPED.has(entry.name))
    .map((entry) => entry.name)
    .sort();
}

/** Paths of all TypeScript files below `directory`, sorted. */
export function sourcesBelow(directory: string): readonly string[] {
  return [...filesBelow(directory, '.ts'), ...filesBelow(directory, '.tsx')].sort();
}

/**
 * Paths of all files below `directory` with this ending, sorted. Hidden directories are skipped.
 */
export function filesBelow(directory: string, ending: string): readonly string[] {
  if (!existsSync(directory)) return [];
  return readdirSync(directory, { withFileTypes: true })
    .flatMap((entry) => {
      const path = join(directory, entry.name);
      if (PACKED_MANUAL.test(path)) return [];
      if (!entry.isDirectory()) return entry.name.endsWith(ending) ? [path] : [];
      return SKIPPED.has(entry.name) || entry.name.startsWith('.') ? [] : filesBelow(path, ending);
    })
    .sort();
}

export function readJson(file: string): unknown {
  return JSON.parse(readFileSync(file, 'utf8')) as unknown;
}

/** An import or re-export, including type-only ones. */
export interface ImportedModule {
  readonly specifier: string;
  readonly line: number;
}

/** `from 'x'`, `import 'x'`, `import('x')`; not `Buffer.from('x')` or the text `'from'`. */
const IMPORT = /(?:(?<=[\s}*])from\s*|(?<![\w.'"`])import\s*\(?\s*)(['"])([^'"\n]+)\1/g;

export function importsOf(source: string): readonly ImportedModule[] {
  const code = withoutComments(source);
  return Array.from(code.matchAll(IMPORT), (match) => {
    return { specifier: match[2] ?? '', line: code.slice(0, match.index).split('\n').length };
  });
}

/**
 * Preserves line numbers. A `//` inside a string also cuts the line, which cannot hide an import.
 */
function withoutComments(source: string): string {
  return source
    .replace(/\/\*[\s\S]*?\*\//g, (comment) => comment.replace(/[^\n]/g, ' '))
    .replace(/^(\s*)\/\/.*$/gm, '$1')
    .replace(/\s\/\/.*$/gm, '');
}
