import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { bundleWithEsbuild, bundleWithRolldown, bundleWithWebpack } from './bundlers.ts';
import { output, ROOT } from './manifests.ts';
import { CONSUMERS } from './programs.ts';
import { prepared, tarballOf } from './prepared.ts';
import { EmptyProject } from './project.ts';

const PROGRAM = readFileSync(new URL('testdata/sqlite/main.ts', import.meta.url), 'utf8');
const KNEX_PROGRAM = readFileSync(new URL('testdata/sqlite/knex.ts', import.meta.url), 'utf8');
const PRINTED = '1,2,3 SQLITE_CONSTRAINT_UNIQUE numbers\n6 true SQL_TIMED_OUT\n';

const tools = await prepared('tools');
const project = new EmptyProject();

function newProject(): EmptyProject {
  const created = new EmptyProject();
  onTestFinished(() => created.remove());
  return created;
}

beforeAll(async () => {
  await project.copyInstalled('bellwether');
  project.linkPeers();
  for (const name of ['esbuild', 'webpack']) project.link(name, tools);
  project.write('main.ts', PROGRAM);
  project.write('knex.ts', KNEX_PROGRAM);
  const esbuild = join(tools, 'node_modules', '.bin', 'esbuild');
  for (const [format, ending] of Object.entries({ esm: '.mjs', cjs: '.cjs' })) {
    await output(
      esbuild,
      ['main.ts', 'knex.ts', `--format=${format}`, '--outdir=.', `--out-extension:.js=${ending}`],
      project.directory,
    );
  }
});

afterAll(() => project.remove());

const compiled = (): string => readFileSync(join(project.directory, 'main.mjs'), 'utf8');

it.each([
  ['import', ['main.mjs']],
  ['require', ['main.cjs']],
  ['the CommonJS build', ['--no-experimental-require-module', 'main.cjs']],
])('a program uses SQLite, Kysely and Drizzle through %s', async (_how, args) => {
  expect(await output(process.execPath, args, project.directory)).toBe(PRINTED);
});

it.each([
  ['import', ['knex.mjs']],
  ['the CommonJS build', ['--no-experimental-require-module', 'knex.cjs']],
])('a program uses Knex and the Prisma adapter through %s', async (_how, args) => {
  expect(await output(process.execPath, args, project.directory)).toBe('none 1 sqlite\n');
});

// Drizzle's own declarations do not pass a check of libraries.
it.each(CONSUMERS)('the program compiles by the rules of $name', async (consumer) => {
  for (const program of [PROGRAM, KNEX_PROGRAM]) {
    project.write(consumer.file, program);
    await project.compile({ ...consumer, checks: 'own' }, ROOT);
  }
});

it.each([
  { name: 'old-node16', module: 'node16', moduleResolution: 'node16', file: 'old.cts' },
  { name: 'node10', module: 'commonjs', moduleResolution: 'node10', file: 'old.ts' },
])(
  'the program compiles as CommonJS with TypeScript 5.9 and $moduleResolution',
  async (consumer) => {
    project.write(consumer.file, PROGRAM);
    await project.compile({ ...consumer, checks: 'own' }, tools);
  },
);

it.each([
  ['esbuild', 'esm', bundleWithEsbuild],
  ['esbuild', 'cjs', bundleWithEsbuild],
  ['rolldown', 'esm', bundleWithRolldown],
  ['rolldown', 'cjs', bundleWithRolldown],
  ['webpack', 'cjs', bundleWithWebpack],
] as const)('bundled by %s as %s, it needs no other package', async (_name, format, bundle) => {
  const elsewhere = newProject();
  const name = format === 'esm' ? 'bundle.mjs' : 'bundle.cjs';
  await bundle(project, { entry: 'main.mjs', format, file: join(elsewhere.directory, name) });
  expect(await elsewhere.run(name)).toBe(PRINTED);
});

it('finds its peers under pnpm, and works with the newest Kysely', async () => {
  const [runtime, user] = [newProject(), newProject()];
  await runtime.install('pnpm@latest');
  const bin = join(runtime.directory, 'node_modules', '.bin');
  // Without hoisting, a package finds only what it declares.
  const options = ['--config.hoist=false', `--store-dir=${join(runtime.directory, 'store')}`];
  const packages = [tarballOf('bellwether'), 'kysely@latest', 'drizzle-orm@0.45'];
  await output(join(bin, 'pnpm'), ['add', ...options, ...packages], user.directory);
  user.write('main.mjs', compiled());
  expect(await user.run('main.mjs')).toBe(PRINTED);
  user.write('main.mts', PROGRAM);
  await user.compile({ ...CONSUMERS[0]!, file: 'main.mts', checks: 'own' }, ROOT);
});
