// `npm run generate -- api`: writes the API reference as HTML to docs/api (not committed). Typedoc
// needs the API of TypeScript 6, which our compiler, TypeScript 7, lacks. So both are run from
// npm's cache, and neither is a dependency of the repository.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const TYPEDOC = 'typedoc@0.28.20';
const COMPILER = 'typescript@6.0';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const out = process.argv[2] ?? join(root, 'docs', 'api');

/** The public entry points; each gets a page. */
const MODULES = {
  bellwether: ['packages/bellwether/src/index.ts', 'Embeds a cluster in your program.'],
  'bellwether/testing': ['packages/bellwether/src/testing.ts', 'Real nodes for your own tests.'],
  'bellwether/sqlite': ['packages/sqlite/src/index.ts', 'Replicated SQLite.'],
  'bellwether/sqlite/kysely': ['packages/sqlite/src/kysely.ts', 'Its Kysely dialect.'],
  'bellwether/sqlite/drizzle': ['packages/sqlite/src/drizzle.ts', 'Its Drizzle driver.'],
  'bellwether/sqlite/knex': ['packages/sqlite/src/knex.ts', 'Its Knex client.'],
  'bellwether/sqlite/prisma': ['packages/sqlite/src/prisma.ts', 'Its Prisma driver adapter.'],
  '@bellwether/client': ['packages/client/src/index.ts', 'The typed ZooKeeper client.'],
  '@bellwether/client/recipes': [
    'packages/client/src/recipes/index.ts',
    'Coordination recipes: locks, elections, service discovery.',
  ],
  '@bellwether/simulator': [
    'packages/simulator/src/index.ts',
    'Deterministic tests of a state machine under faults.',
  ],
  '@bellwether/availability': [
    'packages/availability/src/index.ts',
    'The mathematics of availability.',
  ],
};

const INTRODUCTION = `# Bellwether: the reference

The public API. Start with \`Cluster\` in
bellwether, \`openDatabase\` in bellwether/sqlite, \`Client\` in @bellwether/client,
\`simulate\` in @bellwether/simulator.
`;

const settings = mkdtempSync(join(tmpdir(), 'bellwether-docs-'));
const entryPoints = Object.entries(MODULES).map(([name, [source, text]], i) => {
  const entry = join(settings, `${i}.ts`);
  writeFileSync(
    entry,
    `/**\n * ${text}\n * @module ${name}\n */\nexport * from '${join(root, source)}';\n`,
  );
  return entry;
});
const tsconfig = join(settings, 'tsconfig.json');
const readme = join(settings, 'readme.md');
writeFileSync(readme, INTRODUCTION);
writeFileSync(
  tsconfig,
  JSON.stringify({
    extends: join(root, 'tsconfig.base.json'),
    compilerOptions: {
      composite: false,
      declaration: false,
      declarationMap: false,
      noEmit: true,
      allowImportingTsExtensions: true,
      rewriteRelativeImportExtensions: false,
      types: ['node'],
      typeRoots: [join(root, 'node_modules', '@types')],
    },
    files: entryPoints,
  }),
);
writeFileSync(
  join(settings, 'typedoc.json'),
  JSON.stringify({
    entryPoints,
    tsconfig,
    out,
    readme,
    name: 'Bellwether',
    excludePrivate: true,
    excludeInternal: true,
    disableSources: true,
    hideGenerator: true,
    validation: { notExported: false, invalidLink: true, notDocumented: false },
    treatWarningsAsErrors: true,
    logLevel: 'Warn',
  }),
);
try {
  const packages = [`--package=${TYPEDOC}`, `--package=${COMPILER}`];
  const args = ['exec', '--yes', '--prefer-offline', ...packages, '--', 'typedoc'];
  execFileSync('npm', [...args, '--options', join(settings, 'typedoc.json')], {
    cwd: root,
    stdio: 'inherit',
  });
  console.log(`the reference is in ${join(out, 'index.html')}`);
} finally {
  rmSync(settings, { recursive: true });
}
