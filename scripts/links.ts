import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { filesBelow } from './files.ts';

/**
 * Finds broken references in Markdown pages: links to files and headings, and source files named in
 * the text. Returns one line for each.
 */
export function checkLinks(root: string): readonly string[] {
  const sources = ['.ts', '.mjs', '.cjs'].flatMap((ending) => filesBelow(root, ending));
  const isSource = (name: string): boolean => sources.some((path) => path.endsWith(`/${name}`));
  return filesBelow(root, '.md').flatMap((page) => {
    const prose = proseOf(readFileSync(page, 'utf8'));
    const problems = [
      ...linksIn(prose).map((link) => ({ ...link, problem: problemOfLink(page, link.target) })),
      ...sourcesIn(prose).map((link) => ({ ...link, problem: problemOfSource(root, link.target) })),
      ...sourceNamesIn(prose)
        .filter(({ target }) => !isSource(target))
        .map((link) => ({ ...link, problem: `${link.target}: no such file` })),
    ];
    return problems.flatMap(({ problem, line }) =>
      problem === undefined ? [] : [`${relative(root, page)}:${line}: ${problem}`],
    );
  });
}

/** Finds only the broken links, for a copy of the manual that has no sources beside it. */
export function checkPageLinks(root: string): readonly string[] {
  return filesBelow(root, '.md').flatMap((page) =>
    linksIn(proseOf(readFileSync(page, 'utf8'))).flatMap(({ target, line }) => {
      const problem = problemOfLink(page, target);
      return problem === undefined ? [] : [`${relative(root, page)}:${line}: ${problem}`];
    }),
  );
}

/** Blanks out code blocks, preserving line numbers. */
function proseOf(text: string): string {
  return text.replaceAll(/^```[\s\S]*?^```/gm, (code) => code.replaceAll(/[^\n]/g, ''));
}

interface Link {
  readonly target: string;
  readonly line: number;
}

/** Links within this repository. */
function linksIn(prose: string): readonly Link[] {
  return matchesIn(prose, /\]\(([^)\s]+)\)/g).filter(({ target }) => !/^[a-z]+:/.test(target));
}

/** `packages/raft/src/commit.ts`, or `raft/src/commit.ts`, as code. */
function sourcesIn(prose: string): readonly Link[] {
  return matchesIn(prose, /`((?:packages\/)?[a-z]+\/(?:src|test)\/[\w./-]*)`/g);
}

/** Partial paths in code spans, such as `commit.ts` or `handlers/heartbeat.ts`. */
function sourceNamesIn(prose: string): readonly Link[] {
  return matchesIn(prose, /`((?!packages\/|[a-z]+\/(?:src|test)\/)[\w./-]+\.(?:ts|mjs|cjs))`/g);
}

function matchesIn(prose: string, pattern: RegExp): readonly Link[] {
  return [...prose.matchAll(pattern)].map(({ 1: target = '', index }) => {
    return { target, line: prose.slice(0, index).split('\n').length };
  });
}

function problemOfSource(root: string, path: string): string | undefined {
  const isThere = [root, join(root, 'packages')].some((base) => existsSync(join(base, path)));
  return isThere ? undefined : `${path}: no such file`;
}

function problemOfLink(page: string, target: string): string | undefined {
  const [path = '', anchor] = target.split('#');
  const file = path === '' ? page : resolve(dirname(page), path);
  if (!existsSync(file)) return `${target}: no such file`;
  if (anchor === undefined) return undefined;
  const text = statSync(file).isDirectory() ? join(file, 'README.md') : file;
  if (anchorsOf(readFileSync(text, 'utf8')).has(anchor)) return undefined;
  return `${target}: there is no such heading`;
}

/** The anchors of a page's headings, as GitHub makes them. */
function anchorsOf(text: string): ReadonlySet<string> {
  const headings = [...text.matchAll(/^#+ (.+)$/gm)].map((match) => match[1]!);
  return new Set(
    headings.map((heading) =>
      heading
        .replaceAll(/\[([^\]]*)\]\([^)]*\)/g, '$1')
        .toLowerCase()
        .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
        .replaceAll(' ', '-'),
    ),
  );
}
