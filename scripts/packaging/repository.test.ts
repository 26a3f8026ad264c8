import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe } from 'vitest';
import { testContents, testFailovers, testPrograms } from './installed.ts';
import { output, ROOT, tarballName } from './manifests.ts';
import { blocksOf } from './pages.ts';
import { EmptyProject } from './project.ts';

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

  describe('its contents', () => testContents(project));
  describe("in a user's program", () => testPrograms(project));
  // tarball.test.ts does the same with a tarball.
  if (install === installByUrl)
    describe('through a killed leader and a restart', () => testFailovers(project));
});
