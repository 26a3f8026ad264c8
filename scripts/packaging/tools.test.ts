import { cpSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { stopUnderTraffic } from '@bellwether/testbed';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { App, BUNDLED_RESULT, SCENARIO_RESULT } from './app.ts';
import { bundleWithEsbuild, bundleWithRolldown, bundleWithWebpack } from './bundlers.ts';
import { output } from './manifests.ts';
import { blocksOf } from './pages.ts';
import { prepared } from './prepared.ts';
import { EmptyProject } from './project.ts';
import { freePort, serve } from './servers.ts';

const app = new App(await prepared('tools'));

beforeAll(() => app.setUp());
afterAll(() => app.tearDown());

/** A directory that has no node_modules in or above it. */
function deployment(): string {
  const empty = new EmptyProject({});
  onTestFinished(() => empty.remove());
  return empty.directory;
}

describe.each([
  ['esbuild', bundleWithEsbuild],
  ['webpack', bundleWithWebpack],
  ['rolldown', bundleWithRolldown],
])('a single-file bundle by %s', (_name, bundle) => {
  it.each([
    { entry: 'main.mjs', format: 'esm', name: 'bundle.mjs' },
    { entry: 'main.cjs', format: 'cjs', name: 'bundle.cjs' },
  ] as const)('runs without node_modules as $format', async ({ entry, format, name }) => {
    const directory = deployment();
    await bundle(app, { entry, format, file: join(directory, name) });
    expect(readdirSync(directory)).toEqual([name, 'package.json']);
    expect(readFileSync(join(directory, name), 'utf8')).not.toContain(app.directory);
    const printed = await output(process.execPath, [name], directory, await app.scenario());
    expect(JSON.parse(printed)).toEqual(BUNDLED_RESULT);
  });

  it('leaves out joinCluster if the program uses only Cluster', async () => {
    const file = join(deployment(), 'bundle.mjs');
    app.write('only-cluster.mjs', "import { Cluster } from 'bellwether'; console.log(Cluster);");
    await bundle(app, { entry: 'only-cluster.mjs', format: 'esm', file });
    const code = readFileSync(file, 'utf8');
    expect(['bellwether_app_ready', 'connectionLoss'].filter((it) => code.includes(it))).toEqual(
      [],
    );
  });
});

it('a bundle works if the bundler takes the CommonJS entry points', async () => {
  const directory = deployment();
  const file = join(directory, 'bundle.cjs');
  await bundleWithEsbuild(app, { entry: 'main.cjs', format: 'cjs', file, conditions: ['custom'] });
  const printed = await output(process.execPath, [file], directory, await app.scenario());
  expect(JSON.parse(printed)).toEqual(BUNDLED_RESULT);
});

it("a minified bundle has readable stack traces of the consensus thread's errors", async () => {
  const directory = deployment();
  const file = join(directory, 'bundle.cjs');
  await bundleWithEsbuild(app, { entry: 'failing.mjs', format: 'cjs', file });
  const stack = await output(process.execPath, [file], directory);
  expect(stack).toMatch(/at \S*\bopen \(bellwether-consensus-thread\.js:\d+:\d+\)/);
});

describe('Jest with default settings', () => {
  it('runs the scenario, and `-u` leaves the data in the project alone', async () => {
    const env = { ...(await app.scenario()), EXPECTED: JSON.stringify(SCENARIO_RESULT) };
    const jest = async (...args: readonly string[]): Promise<unknown> =>
      JSON.parse(await output('npx', ['jest', '--json', ...args], app.directory, env));
    const files = (): readonly string[] =>
      readdirSync(env.DATA_DIR, { recursive: true, encoding: 'utf8' });
    expect(await jest('jest/scenario')).toMatchObject({ success: true, numPassedTests: 2 });
    const before = files();
    expect(before.join()).toMatch(/snapshot-\d+/);
    expect(await jest('-u', 'jest/realms')).toMatchObject({
      success: true,
      snapshot: { filesRemoved: 0 },
    });
    expect(files()).toEqual(expect.arrayContaining([...before]));
  });

  it('runs TypeScript with ts-jest', async () => {
    const report = await app.npx('jest', '--json', '--preset=ts-jest', 'ts-jest/');
    expect(JSON.parse(report)).toMatchObject({ success: true, numPassedTests: 1 });
  });
});

describe('with the files of docs/guides/bundling.md', () => {
  /** Each block names its file in its first line. */
  async function addFilesOfPage(language: string, directory: string): Promise<void> {
    const port = String(await freePort());
    for (const code of blocksOf('docs/guides/bundling.md', language)) {
      const file = join(directory, code.slice('// '.length, code.indexOf('\n')));
      mkdirSync(dirname(join(app.directory, file)), { recursive: true });
      app.write(file, code.replace('4101', port));
    }
  }

  async function expectToServe(file: string, result: object) {
    const port = String(await freePort());
    const env = { ...(await app.scenario()), PORT: port, HOSTNAME: '127.0.0.1' };
    const { stop } = await serve(process.execPath, [file], dirname(file), /Ready/, env);
    const post = async (path: string): Promise<unknown> =>
      (await fetch(`http://127.0.0.1:${port}/${path}`, { method: 'POST' })).json();
    expect([await post('count'), await post('count')]).toEqual([1, 2]);
    expect(await post('scenario')).toEqual(result);
    return { url: `http://127.0.0.1:${port}/count`, stop };
  }

  it('a NestJS app is a cluster, and answers all its requests at SIGTERM', async () => {
    await addFilesOfPage('ts', 'nest');
    await app.npx('tsc', '-p', 'nest');
    const { url, stop } = await expectToServe(
      join(app.directory, 'nest', 'main.js'),
      SCENARIO_RESULT,
    );
    expect(await stopUnderTraffic(url, stop)).toEqual([201]);
  });

  it('the production build of a Next.js server is a cluster', async () => {
    await addFilesOfPage('js', 'next');
    const env = { NEXT_TELEMETRY_DISABLED: '1', NODE_ENV: 'production' };
    const report = await output('sh', ['-c', 'npx next build next 2>&1'], app.directory, env);
    expect(report).not.toMatch(/warning/i);
    const directory = deployment();
    cpSync(join(app.directory, 'next', '.next', 'standalone'), directory, { recursive: true });
    expect(readdirSync(join(directory, 'node_modules'))).not.toContain('bellwether');
    await expectToServe(join(directory, 'next', 'server.js'), BUNDLED_RESULT);
  });
});
