// The API reference in docs/api. TypeDoc cannot write it: it needs the API of TypeScript 6.
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { API } from 'typescript/sync';
import { Declarations, type Entry } from './declarations.ts';
import { renderPages, type Page } from './markdown.ts';

export const API_DIRECTORY = 'docs/api';

export interface PageSource extends Pick<Page, 'file' | 'title' | 'introduction'> {
  /** Declaration files, relative to the root. */
  readonly modules: readonly string[];
}

function source(name: string, title: string, text: string, ...modules: string[]): PageSource {
  const files = modules.map((module) => `packages/${module.replace('/', '/dist/')}.d.ts`);
  return { file: `${name}.md`, title: `API: ${title}`, introduction: text, modules: files };
}

const SOURCES: readonly PageSource[] = [
  source(
    'applications',
    'applications',
    'Import these from `bellwether`. Start with [joinCluster](#joincluster) and [App](#app), or with the [guide](../guides/join-cluster.md).',
    'bellwether/app/index',
    'bellwether/node/handler/index',
  ),
  source(
    'library',
    'the library',
    'Import these from `bellwether`. Start with [Cluster](#cluster) and [StateMachine](#statemachine), or with the [guide](../guides/embedding.md).',
    'cluster/index',
  ),
  source(
    'sqlite',
    'replicated SQLite',
    'Import these from `bellwether/sqlite`. Start with [openDatabase](#opendatabase), or with the [guide](../guides/sqlite.md).',
    'sqlite/index',
  ),
  source(
    'orms',
    'ORM adapters',
    'Import these from `bellwether/sqlite/kysely`, `/drizzle`, `/knex` or `/prisma`, as the [guide](../guides/sqlite-orms.md) shows.',
    ...['kysely', 'drizzle', 'knex', 'prisma'].map((name) => `sqlite/${name}`),
  ),
  source(
    'client',
    'the client',
    'Import these from `bellwether/client`. Start with [Client](#client), or with the [guide](../guides/client.md).',
    'client/index',
  ),
  source(
    'recipes',
    'recipes',
    'Import these from `bellwether/recipes`. The [guide](../guides/recipes.md) has examples.',
    'client/recipes/index',
  ),
  source(
    'testing',
    'testing',
    'Import these from `bellwether/testing`. The [guide](../guides/testing.md) has examples.',
    'bellwether/testing/index',
  ),
];

/** Follows the signatures of `entries` to the types that are not in `known`, and adds them to it. */
function supportingTypes(
  declarations: Declarations,
  entries: readonly Entry[],
  known: Set<number>,
): readonly Entry[] {
  const all = [...entries];
  for (const entry of all) {
    for (const symbol of [entry, ...entry.members].flatMap(({ uses }) => uses)) {
      if (known.has(symbol.id)) continue;
      known.add(symbol.id);
      const found = declarations.entryOf(symbol);
      if (found !== undefined) all.push(found);
    }
  }
  return all.slice(entries.length);
}

function withDeclarations<T>(files: readonly string[], use: (read: Declarations) => T): T {
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-api-'));
  const config = join(directory, 'tsconfig.json');
  writeFileSync(config, JSON.stringify({ compilerOptions: { module: 'nodenext' }, files }));
  const api = new API({ cwd: directory });
  try {
    return use(new Declarations(api.createSnapshot({ openProjects: [config] }).getProjects()[0]!));
  } finally {
    api.close();
    rmSync(directory, { recursive: true });
  }
}

/** Returns the text of each page by its file name. The packages must have been built. */
export function apiPages(root: string, sources = SOURCES): ReadonlyMap<string, string> {
  const filesOf = ({ modules }: PageSource): string[] => modules.map((file) => join(root, file));
  return withDeclarations(sources.flatMap(filesOf), (declarations) => {
    const pages = sources.map((page) => {
      return { ...page, entries: filesOf(page).flatMap((file) => declarations.exportsOf(file)) };
    });
    const known = new Set(pages.flatMap(({ entries }) => entries.map(({ id }) => id)));
    return renderPages(
      pages.map((page) => {
        return { ...page, supporting: supportingTypes(declarations, page.entries, known) };
      }),
    );
  });
}

/** Returns one line for each page that differs from the declarations. */
export function checkApiPages(root: string, sources = SOURCES): readonly string[] {
  return [...apiPages(root, sources)].flatMap(([name, text]) => {
    const file = join(root, API_DIRECTORY, name);
    const isCurrent = existsSync(file) && readFileSync(file, 'utf8') === text;
    return isCurrent ? [] : [`${API_DIRECTORY}/${name} is out of date`];
  });
}
