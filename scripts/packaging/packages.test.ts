import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { expectClientToBeSmall, minified } from './bundlers.ts';
import { manifestOf, output, PACKAGES, ROOT, type Exports, type Manifest } from './manifests.ts';
import { ALL_PAGES, expectImportsToResolve } from './pages.ts';
import { CONSUMERS, MIXED_PROGRAM, PROGRAMS, TYPED_PROGRAM } from './programs.ts';
import { prepared, tarballOf } from './prepared.ts';
import { EmptyProject } from './project.ts';
import { freePort, serve } from './servers.ts';

/** The TypeScript version that most users have. It is installed with the tools. */
const OTHER_TYPESCRIPT = '5.9';

const [tools] = await Promise.all([prepared('tools'), prepared('all')]);
const project = new EmptyProject();

beforeAll(async () => {
  await project.copyInstalled('all');
  project.linkPeers();
  for (const [name, program] of Object.entries(PROGRAMS)) project.write(name, program);
});

afterAll(() => project.remove());

/** A server of the installed package, from a zoo.cfg; resolves with its port when it serves. */
async function serveZooCfg(): Promise<number> {
  const { directory } = project;
  const port = await freePort();
  project.write(
    'zoo.cfg',
    `tickTime=2000\ndataDir=${directory}/data-${port}\nclientPort=${port}\n`,
  );
  const command = join(directory, 'node_modules', '.bin', 'bellwether');
  await serve(command, ['serve', 'zoo.cfg'], directory, /leader|serving/);
  return port;
}

describe.each(PACKAGES)('the package %s', (directory) => {
  const manifest = manifestOf(directory);
  const installed = (): string =>
    join(project.directory, 'node_modules', ...manifest.name.split('/'));

  it('says what it is, and for which Node.js', () => {
    expect(manifest).toMatchObject({ type: 'module', license: 'Apache-2.0' });
    expect(manifest.engines?.node).toBe('>=26');
    expect(manifest.description).not.toBe('');
    expect(manifest.repository).toBeUndefined();
    expect(manifest.sideEffects).toBeDefined();
  });

  it('holds what it promises, its license, and nothing else', () => {
    const all = readdirSync(installed(), { recursive: true, encoding: 'utf8' });
    const files = all.filter((file) => !file.startsWith('node_modules'));
    const ofTopLevel = files.filter((file) => !file.includes('/'));
    const commands = manifest.bin === undefined ? [] : ['bin'];
    const isOneBuild = manifest.name === 'bellwether';
    const own = isOneBuild ? ['CHANGELOG.md', 'bundle', 'deploy', 'docs', 'pages'] : ['src'];
    if (manifest.name === '@bellwether/cluster') commands.push('bundle');
    expect(ofTopLevel.sort()).toEqual(
      ['LICENSE', 'README.md', ...commands, 'cjs', 'dist', 'package.json', ...own].sort(),
    );
    expect(files.filter((file) => /\.tsbuildinfo$|tsconfig|\.test\./.test(file))).toEqual([]);
    for (const file of promisedBy(manifest)) expect(files).toContain(file.replace('./', ''));
    const built = files.filter((file) => file.startsWith('dist/') && file.endsWith('.js'));
    const sources = built.map((file) => file.replace('dist/', 'src/').replace(/js$/, 'ts'));
    const from = isOneBuild ? join(ROOT, 'packages', directory) : installed();
    expect(sources.filter((file) => !existsSync(join(from, file)))).toEqual([]);
    for (const file of files.filter((name) => /\.(c?js|c?ts|json|md)$/.test(name))) {
      expect(readFileSync(join(installed(), file), 'utf8')).not.toContain(ROOT);
    }
  });
});

const targetsOf = (entry: Exports): readonly string[] =>
  typeof entry === 'string' ? [entry] : Object.values(entry).flatMap(targetsOf);

function promisedBy({ exports, bin = {} }: Manifest): readonly string[] {
  return [...targetsOf(exports), ...Object.values(bin)];
}

describe('in an empty project', () => {
  it.each(['mjs', 'cjs'])('a program (.%s) simulates its state machine', async (extension) => {
    expect(await project.run(`simulation.${extension}`)).toBe('2\n');
  });

  it('a server serves clients, by import and by require', async () => {
    const port = String(await serveZooCfg());
    const { directory } = project;
    for (const file of ['client.mjs', 'client.cjs']) {
      const printed = await output(process.execPath, [file], directory, { CLIENT_PORT: port });
      expect(printed).toBe('one held\n');
    }
  });

  it('errors are known to the copies that bellwether brings, and to the others', async () => {
    expect(await project.run('copies.mjs')).toBe('two copies: true\n2 seeds\n');
  });

  it('every entry point has a CommonJS build with the same exports', async () => {
    const entries = PACKAGES.map(manifestOf).flatMap(({ name, exports }) =>
      Object.entries(exports).flatMap(([path, entry]) =>
        typeof entry === 'string' ? [] : [posix.join(name, path)],
      ),
    );
    const list = (load: string, ...flags: readonly string[]): Promise<string> => {
      const program = `(async () => { for (const name of ${JSON.stringify(entries)})
        console.log(name, Object.keys(await ${load}(name)).sort().join()); })()`;
      return output(process.execPath, [...flags, '-e', program], project.directory);
    };
    const imported = await list('import');
    expect(imported).toContain('bellwether Cluster,');
    expect(await list('require', '--no-experimental-require-module')).toBe(imported);
  });

  it('the commands say what they are', async () => {
    expect(await project.npx('bellwether', '--version')).toContain(
      manifestOf('bellwether').version,
    );
    expect(await project.npx('bellwether-simulate', '--help')).toMatch(/^simulate:/);
  });

  it('whatever the pages import is there', async () => {
    await expectImportsToResolve(project, ALL_PAGES);
  });

  it('the command runs the simulator that is installed beside it', async () => {
    const args = ['--seeds', '1..1', '--nodes', '3', '--safety-ms', '300'];
    expect(await project.npx('bellwether', 'simulate', ...args)).toContain('1 runs, 0 failed');
  });
});

describe('a strict TypeScript project', () => {
  const compilers = [
    ['ours', ROOT],
    [OTHER_TYPESCRIPT, tools],
  ] as const;

  describe.each(compilers)('with TypeScript %s', (_version, place) => {
    it.each(CONSUMERS)('compiles by the rules of $name', async (consumer) => {
      project.write(consumer.file, TYPED_PROGRAM);
      await project.compile(consumer, place);
    });

    it('has the same types in its CommonJS and ES modules', async () => {
      project.write('made.cts', MIXED_PROGRAM.commonJs);
      project.write('mixed.mts', MIXED_PROGRAM.module);
      await project.compile(
        { ...CONSUMERS[0]!, name: 'mixed', file: 'mixed.mts', checks: 'own' },
        place,
      );
    });
  });

  it(`compiles by the rules of node10, which TypeScript ${OTHER_TYPESCRIPT} still has`, async () => {
    const consumer = { name: 'node10', module: 'commonjs', moduleResolution: 'node10' };
    project.write('old.ts', TYPED_PROGRAM);
    await project.compile({ ...consumer, file: 'old.ts', checks: 'own' }, tools);
  });
});

it('a bundle of a part of the client holds that part', async () => {
  const helper = await minified(project, `export { joinPath } from '@bellwether/client';`);
  expect(helper.length).toBeLessThan(2_000);
  await expectClientToBeSmall(project, '@bellwether/client', '@bellwether/client/recipes');
});

it('the client, installed alone where no registry can be reached', async () => {
  const alone = new EmptyProject();
  onTestFinished(() => alone.remove());
  const offline = ['--offline', '--cache', join(alone.directory, 'cache')];
  await alone.install(...offline, tarballOf('@bellwether/client'));
  alone.write(
    'names.mjs',
    `import { Client } from '@bellwether/client';
    import { Lock } from '@bellwether/client/recipes';
    console.log(Client.name, Lock.name);`,
  );
  expect(await alone.run('names.mjs')).toBe('Client Lock\n');
});
