import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { expect } from 'vitest';
import { filesBelow } from '../files.ts';
import { ROOT } from './manifests.ts';
import type { EmptyProject } from './project.ts';

/** The pages about published packages, relative to the repository. */
export const ALL_PAGES = filesBelow(ROOT, '.md')
  .map((page) => relative(ROOT, page))
  .filter((page) => !/^packages\/(?:testbed|dashboard)\//.test(page));

/** The pages for readers who have installed `bellwether` and nothing else. */
export const USER_PAGES = ALL_PAGES.filter(
  (page) => !/^packages\/(?!bellwether\/|client\/)/.test(page),
);

const textOf = (page: string): string => readFileSync(join(ROOT, page), 'utf8');

/** The code of a page's blocks in a language. */
export function blocksOf(page: string, language: string): readonly string[] {
  const blocks = textOf(page).matchAll(new RegExp(`^\`\`\`${language}\\n(.*?)^\`\`\`$`, 'gms'));
  return Array.from(blocks, ([, code = '']) => code);
}

const IMPORT = /^(?:import|const) \{([^}]*)\} (?:from |= require\()'(@?bellwether\b[^']*)'/gm;

/** Every value that the pages import from our packages can be imported in the project. */
export async function expectImportsToResolve(
  project: EmptyProject,
  pages: readonly string[],
): Promise<void> {
  const wanted = pages.flatMap((page) =>
    Array.from(textOf(page).matchAll(IMPORT), ([, list = '', from]) => {
      const names = list.split(',').map((name) => name.trim());
      return { page, from, names: names.filter((name) => /^\w+$/.test(name)) };
    }),
  );
  expect(wanted.flatMap(({ names }) => names)).toEqual(expect.arrayContaining(['Cluster', 'Lock']));
  project.write(
    'imports.mjs',
    `for (const { page, from, names } of ${JSON.stringify(wanted)}) {
      const module = await import(from).catch((error) => console.log(page, error.message));
      for (const name of names) if (module && !(name in module)) console.log(page, 'lacks', name);
    }`,
  );
  expect(await project.run('imports.mjs')).toBe('');
}

/**
 * Runs each program of client.md and recipes.md unchanged, as a module of the project. The names
 * that the pages take as given are globals, and each program has a chroot of its own.
 */
export async function expectClientPagesToRun(project: EmptyProject, server: string): Promise<void> {
  const programs = ['docs/guides/client.md', 'docs/guides/recipes.md'].flatMap((page) =>
    blocksOf(page, 'js'),
  );
  expect(programs.length).toBeGreaterThan(15);
  programs.forEach((code, i) => project.write(`program-${i}.mjs`, code));
  project.write(
    'programs.mjs',
    `import { Client } from 'bellwether/client';
    for (let i = 0; i < ${programs.length}; i++) {
      const servers = '${server}/program-' + i;
      const [client, other] = [await Client.connect(servers), await Client.connect(servers)];
      await client.ensurePath('/app');
      Object.assign(globalThis, { servers, client, other });
      await import('./program-' + i + '.mjs');
      await Promise.all([client.close(), other.close()]);
    }
    console.log('all have run');`,
  );
  expect(await project.run('programs.mjs')).toMatch(/all have run\n$/);
}
