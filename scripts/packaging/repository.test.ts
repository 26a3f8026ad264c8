import { join } from 'node:path';
import { afterAll, beforeAll, describe } from 'vitest';
import { testContents, testFailovers, testPrograms } from './installed.ts';
import { output, ROOT } from './manifests.ts';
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

const NPM_SETTINGS = {
  npm_config_prefer_offline: 'true',
  npm_config_audit: 'false',
  npm_config_loglevel: 'error',
};

/** Runs the README's line with this prefix, with `home` in place of the home directory. */
async function runFromReadme(begin: string, directory: string, home: string): Promise<void> {
  const lines = blocksOf('README.md', 'sh').flatMap((block) => block.split('\n'));
  const line = lines.find((each) => each.startsWith(begin)) ?? 'false';
  await output('sh', ['-c', line.replace('~', home)], directory, NPM_SETTINGS);
}

async function installByUrl(directory: string): Promise<void> {
  await output('npm', ['install', `git+file://${repository.directory}`], directory, NPM_SETTINGS);
}

async function packFreshClone(directory: string): Promise<void> {
  const clone = new EmptyProject({});
  try {
    await output('git', ['clone', '-q', repository.directory, 'bellwether'], clone.directory);
    await runFromReadme('npm pack', join(clone.directory, 'bellwether'), directory);
  } finally {
    clone.remove();
  }
  await runFromReadme('npm install', directory, directory);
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
