import { readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { fileURLToPath } from 'node:url';

export const ROOT = fileURLToPath(new URL('../../../../', import.meta.url));
const SKIPPED: ReadonlySet<string> = new Set(['dist', 'node_modules', 'CHANGELOG.md']);
/** The copy of the manual that `npm pack` leaves. */
const PACKED_MANUAL = /^packages\/bellwether\/(docs|deploy|README\.md)$/;

/** A fenced block of a page. */
export interface Block {
  /** Page and line, as an editor opens them. */
  readonly place: string;
  readonly page: string;
  readonly language: string;
  readonly code: string;
  /** Why nothing runs it: `<!-- not run: WHY -->` stands before it. */
  readonly notRun: string | undefined;
  /** Names that a fragment uses and does not declare: `<!-- given: NAME, NAME -->` stands before it. */
  readonly given: readonly string[];
}

const BLOCK = /(?:<!-- (not run|given): ([^>]*) -->\n+)?^```(\S*)\n([\s\S]*?)^```$/gm;

/** The blocks of all pages of the repository. */
export function readBlocks(): readonly Block[] {
  return filesNamed(/\.md$/).flatMap(blocksOf);
}

/** The code of the block of a page that begins with this text. */
export function blockOf(page: string, begin: string): string {
  const block = blocksOf(page).find(({ code }) => code.startsWith(begin));
  if (block === undefined) throw new Error(`no block of ${page} begins with "${begin}"`);
  return block.code;
}

/** The repository's files whose names match, relative to its root. */
export function filesNamed(pattern: RegExp, directory = ''): readonly string[] {
  return readdirSync(join(ROOT, directory), { withFileTypes: true })
    .filter(({ name }) => !name.startsWith('.') && !SKIPPED.has(name))
    .flatMap((entry) => {
      const path = posix.join(directory, entry.name);
      if (PACKED_MANUAL.test(path)) return [];
      if (entry.isDirectory()) return filesNamed(pattern, path);
      return pattern.test(entry.name) ? [path] : [];
    });
}

function blocksOf(page: string): readonly Block[] {
  const text = readFileSync(join(ROOT, page), 'utf8');
  return [...text.matchAll(BLOCK)].map((match) => {
    const [all, marker, note = '', language = '', code = ''] = match;
    const fence = match.index + all.indexOf('```');
    return {
      place: `${page}:${text.slice(0, fence).split('\n').length}`,
      page,
      language,
      code,
      notRun: marker === 'not run' ? note : undefined,
      given: marker === 'given' ? note.split(/,\s*/) : [],
    };
  });
}
