import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { bundleWithRolldown } from './bundlers.ts';
import { output, ROOT, tarballName } from './manifests.ts';
import { blocksOf, expectClientPagesToRun, expectImportsToResolve, USER_PAGES } from './pages.ts';
import { PROGRAMS, TYPED_WITHOUT_SIMULATOR, CONSUMERS, withBellwetherAlone } from './programs.ts';
import { EmptyProject } from './project.ts';
import { freePort, serve } from './servers.ts';

const repository = new EmptyProject({});

beforeAll(async () => {
  const git = (...args: readonly string[]): Promise<string> =>
    output('git', [`--git-dir=${repository.directory}/.git`, `--work-tree=${ROOT}`, ...args], ROOT);
  // The files as they are now, whatever is committed.
  await git('init', '-q');
  await git('add', '-A');
  const author = ['-c', 'user.name=test', '-c', 'user.email=test@localhost'];
  await git(...author, 'commit', '-q', '-m', 'all');
});

afterAll(() => repository.remove());

/** Runs the README's line with this prefix, with this repository's URL in it. */
async function runFromReadme(begin: string, directory: string): Promise<void> {
  const lines = blocksOf('README.md', 'sh').flatMap((block) => block.split('\n'));
  const line = lines.find((each) => each.startsWith(begin)) ?? 'false';
  const command = line.replace('https://HOST/bellwether.git', `file://${repository.directory}`);
  const env = { npm_config_prefer_offline: 'true', npm_config_audit: 'false' };
  await output('sh', ['-c', `${command} `.replace(/#.*/, '--loglevel=error')], directory, env);
}

const installByUrl = (directory: string): Promise<void> =>
  runFromReadme('npm install git+', directory);

async function packFreshClone(directory: string): Promise<void> {
  const clone = new EmptyProject({});
  try {
    await output('git', ['clone', '-q', repository.directory, 'bellwether'], clone.directory);
    const checkout = join(clone.directory, 'bellwether');
    await runFromReadme('npm pack', checkout);
    const file = tarballName('bellwether');
    renameSync(join(checkout, file), join(directory, file));
  } finally {
    clone.remove();
  }
  await runFromReadme('npm install ./', directory);
}

describe.each([
  ['the repository, installed by its URL', installByUrl],
  ['a fresh clone, packed and installed', packFreshClone],
])('%s as the README says', (_how, install) => {
  const project = new EmptyProject();

  beforeAll(() => install(project.directory));
  afterAll(() => project.remove());

  it('is the command', async () => {
    expect(await project.npx('bellwether', '--version')).toMatch(/^0\.3\.0/);
    expect(await output('npm', ['ls', '--all'], project.directory)).not.toContain('UNMET');
  });

  it('is the library, with types', async () => {
    project.write('embedded.mjs', PROGRAMS['embedded.mjs']);
    expect(await project.run('embedded.mjs')).toBe('42 42\n');
    for (const consumer of CONSUMERS.filter(({ checks }) => checks === 'all')) {
      project.write(consumer.file, withBellwetherAlone(TYPED_WITHOUT_SIMULATOR));
      await project.compile(consumer, ROOT);
    }
  });

  it('has the CommonJS build, and can be bundled', async () => {
    project.write('embedded.cjs', PROGRAMS['embedded.cjs']);
    const args = ['--no-experimental-require-module', 'embedded.cjs'];
    expect(await output(process.execPath, args, project.directory)).toBe('42 42\n');
    const elsewhere = new EmptyProject();
    onTestFinished(() => elsewhere.remove());
    project.write('embedded.mjs', PROGRAMS['embedded.mjs']);
    const file = join(elsewhere.directory, 'bundle.mjs');
    await bundleWithRolldown(project, { entry: 'embedded.mjs', format: 'esm', file });
    expect(await elsewhere.run('bundle.mjs')).toBe('42 42\n');
  });

  it('has everything that the pages import', async () => {
    project.linkPeers();
    await expectImportsToResolve(project, USER_PAGES);
  });

  it('runs the programs of client.md and recipes.md', async () => {
    const port = await freePort();
    project.write('node.yaml', JSON.stringify({ nodeId: 1, dataDir: 'data', client: { port } }));
    const command = join(project.directory, 'node_modules', '.bin', 'bellwether');
    await serve(command, ['serve', 'node.yaml'], project.directory, /serving=true/);
    await expectClientPagesToRun(project, `127.0.0.1:${port}`);
  });
});
