/* The tests that hold for `bellwether` however it was installed. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { findFreePortBlock, isInstalled } from '@bellwether/testbed';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { checkPageLinks } from '../links.ts';
import { bundleWithRolldown } from './bundlers.ts';
import { expectReplicasToSurvive, expectServersToSurvive, prepareFailovers } from './failover.ts';
import { manifestOf, output, ROOT } from './manifests.ts';
import { expectClientPagesToRun, expectImportsToResolve, USER_PAGES } from './pages.ts';
import { CONSUMERS, PROGRAMS, TYPED_WITHOUT_SIMULATOR, withBellwetherAlone } from './programs.ts';
import { EmptyProject } from './project.ts';
import { freePort, serve } from './servers.ts';

const FILES_MAX = 600;
const BYTES_MAX = 10_000_000;

/** Paths relative to `directory`, sorted. */
export function filesIn(directory: string): readonly string[] {
  const paths = readdirSync(directory, { recursive: true, encoding: 'utf8' });
  return paths.filter((path) => statSync(join(directory, path)).isFile()).sort();
}

/** Defines the tests of the package's files. They come first, before the peers are linked. */
export function testContents(project: EmptyProject): void {
  const home = join(project.directory, 'node_modules', 'bellwether');
  const textOf = (pattern: RegExp): string =>
    filesIn(home)
      .filter((file) => pattern.test(file))
      .map((file) => readFileSync(join(home, file), 'utf8'))
      .join('\n');

  it('is one package of at most 600 files and 10 MB, without its optional peers', async () => {
    expect(readdirSync(join(home, '..')).filter((name) => !name.startsWith('.'))).toEqual([
      'bellwether',
    ]);
    expect(existsSync(join(home, 'node_modules'))).toBe(false);
    const sizes = filesIn(home).map((file) => statSync(join(home, file)).size);
    expect(sizes.length).toBeLessThanOrEqual(FILES_MAX);
    expect(sizes.reduce((sum, size) => sum + size)).toBeLessThanOrEqual(BYTES_MAX);
    expect(await output(project.command, ['--version'], project.directory)).toContain(
      manifestOf('bellwether').version,
    );
  });

  it('has every page and deployment file that it cites, and no broken link', () => {
    const text = textOf(/\.(c?js|ts)$|^deploy\/|^docs\/.*\.md$/);
    const cited = new Set(text.match(/(?<![\w/.-])(docs\/[\w/-]+\.md|deploy\/[\w/.-]*\w)/g));
    expect([...cited]).toEqual(
      expect.arrayContaining(['docs/operating/recovery.md', 'deploy/Containerfile']),
    );
    expect([...cited].filter((path) => !existsSync(join(home, path)))).toEqual([]);
    expect(filesIn(join(home, 'deploy'))).toEqual(filesIn(join(ROOT, 'deploy')));
    expect(textOf(/^README\.md$/)).toContain('](docs/README.md)');
    expect(checkPageLinks(home)).toEqual([]);
  });

  it('has the license of everything that it brings', () => {
    const bundled = new Set(textOf(/\.c?js$/).match(/(?<=^\/\/ \S*node_modules\/)[^/]+/gm));
    expect([...bundled].sort()).toEqual(['commander', 'croner', 'yaml', 'zod']);
    const licenses = textOf(/LICENSE/);
    for (const directory of ['.', ...[...bundled].map((name) => `node_modules/${name}`)]) {
      expect(licenses).toContain(readFileSync(join(ROOT, directory, 'LICENSE'), 'utf8').trim());
    }
  });
}

/** Defines the tests that load, compile and bundle users' programs. */
export function testPrograms(project: EmptyProject): void {
  beforeAll(() => {
    project.linkPeers();
    for (const [name, program] of Object.entries(PROGRAMS)) project.write(name, program);
  });

  it.each(['embedded.mjs', 'embedded.cjs', '--no-experimental-require-module embedded.cjs'])(
    'is the library: node %s',
    async (args) => {
      expect(await output(process.execPath, args.split(' '), project.directory)).toBe('42 42\n');
    },
  );

  it('import and require give the same classes', async () => {
    expect(await project.run('same.mjs')).toBe('true true true\n');
  });

  it('a program finds the command beside the resolved package', async () => {
    const program = "console.log(new URL('cli.js', import.meta.resolve('bellwether')).pathname)";
    project.write('resolves.mjs', program);
    const command = (await project.run('resolves.mjs')).trim();
    expect(await output(process.execPath, [command, '--version'], ROOT)).toContain(
      manifestOf('bellwether').version,
    );
  });

  it.each(CONSUMERS)('has types by the rules of $name', async (consumer) => {
    project.write(consumer.file, withBellwetherAlone(TYPED_WITHOUT_SIMULATOR));
    await project.compile(consumer, ROOT);
  });

  it('can be bundled', async () => {
    const elsewhere = new EmptyProject();
    onTestFinished(() => elsewhere.remove());
    const file = join(elsewhere.directory, 'bundle.mjs');
    await bundleWithRolldown(project, { entry: 'embedded.mjs', format: 'esm', file });
    expect(await elsewhere.run('bundle.mjs')).toBe('42 42\n');
  });

  it('has everything that the pages import', async () => {
    await expectImportsToResolve(project, USER_PAGES);
  });

  it('runs the programs of client.md and recipes.md', async () => {
    const port = await freePort();
    project.write('node.yaml', JSON.stringify({ nodeId: 1, dataDir: 'data', client: { port } }));
    await serve(project.command, ['serve', 'node.yaml'], project.directory, /serving=true/);
    await expectClientPagesToRun(project, `127.0.0.1:${port}`);
  });
}

/** Defines the tests that kill a leader, and then restart all nodes. */
export function testFailovers(project: EmptyProject): void {
  beforeAll(() => {
    project.linkPeers();
    return prepareFailovers(project);
  });

  it('three servers', (context) => expectServersToSurvive(project, context));

  const isLinux = process.platform === 'linux';
  const servers = [
    [process.execPath, '-e', "http.createServer((_, it) => it.end('hi')).listen(process.env.PORT)"],
    ['sh', '-c', 'python3 -m http.server -b 127.0.0.1 $PORT'],
  ].filter(([program]) => program !== 'sh' || isInstalled('python3'));
  it.runIf(isLinux).for(servers)('bellwether run: %s %s %s', async (command) => {
    const port = await findFreePortBlock(20);
    const flags = ['--local', '--lease', '2s', '--port', `${port + 1}:${port}`, '--ready', '/'];
    const [said = ''] = await serve(
      project.command,
      ['run', ...flags, '--', ...command],
      project.directory,
      /^[^]*programElsewhere[^]*programElsewhere/,
      { BELLWETHER_PORT: `${port + 5}` },
    );
    const active = /runs on (\w)/.exec(said)![1];
    const rows = [...said.matchAll(/^(\w) +(\d+) +(http\S+)/gm)];
    const statusAt = async ([, , , url]: RegExpMatchArray) => (await fetch(url!)).status;
    expect(await Promise.all(rows.map(statusAt))).toEqual([200, 200, 200]);
    process.kill(Number(rows.find(([, name]) => name === active)![2]), 'SIGKILL');
    const standbys = rows.filter(([, name]) => name !== active);
    expect(await Promise.all(standbys.map(statusAt))).toEqual([200, 200]);
  });

  describe.runIf(isLinux)('three replicas', () => {
    it.concurrent.for(['app', 'group', 'sqlite', 'sqlite-group'])('%s', (kind, context) =>
      expectReplicasToSurvive(project, context, kind),
    );
  });
}
