import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { titled, whyNoShell } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import { readJson } from '../files.ts';
import { checkChangelog, checkVersions } from '../release-checks.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const CHANGELOG = '# Changelog\n\n## [1.2.0] - 2030-01-31\n\n- A change.\n';
const MANIFEST = { name: 'bellwether', version: '1.2.0' };
const RECORD = '#!/bin/sh\necho "$0" "$@" >>"$TMPDIR/steps"\n';
const FILES: Readonly<Record<string, string>> = {
  'package.json': JSON.stringify({ version: '1.2.0', workspaces: ['packages/*'] }),
  'package-lock.json': JSON.stringify({
    packages: { '': MANIFEST, 'packages/bellwether': MANIFEST },
  }),
  'packages/bellwether/package.json': JSON.stringify(MANIFEST),
  'deploy/helm/bellwether/Chart.yaml': 'version: 1.2.0\nappVersion: 1.2.0\n',
  'README.md': 'npm install ~/bellwether-1.2.0.tgz\n',
  'CHANGELOG.md': CHANGELOG,
  '.ci/run': RECORD,
  '.ci/deploy': RECORD,
};

/** Writes a small repository, in a directory that also takes the command's temporary files. */
function repository(changed: Readonly<Record<string, string>> = {}): string {
  const parent = mkdtempSync(join(tmpdir(), 'bellwether-release-test-'));
  onTestFinished(() => rmSync(parent, { recursive: true }));
  const root = join(parent, 'repository');
  for (const [name, text] of Object.entries({ ...FILES, ...changed })) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text, { mode: 0o755 });
  }
  return root;
}

function committed(root: string): string {
  const author = ['-c', 'user.name=test', '-c', 'user.email=test@localhost'];
  for (const args of [['init'], ['add', '-A'], [...author, 'commit', '-m', 'all']]) {
    execFileSync('git', args, { cwd: root, stdio: 'ignore' });
  }
  return root;
}

const release = (root: string, ...args: readonly string[]) =>
  spawnSync(process.execPath, [join(ROOT, 'scripts/dist/release.js'), ...args], {
    cwd: root,
    env: { PATH: process.env['PATH'], HOME: dirname(root), TMPDIR: dirname(root) },
    encoding: 'utf8',
  });

it('this repository names one version everywhere', () => {
  const { version } = readJson(join(ROOT, 'package.json')) as { version: string };
  expect(checkVersions(ROOT, version)).toEqual([]);
});

it('names each place that has another version', () => {
  const dependencies = { '@bellwether/raft': '1.1.0', yaml: '2.0.0' };
  const root = repository({
    'packages/bellwether/package.json': JSON.stringify({ ...MANIFEST, dependencies }),
    'package-lock.json': JSON.stringify({
      packages: { '': { version: '1.1.0' }, 'packages/bellwether': MANIFEST },
    }),
    'deploy/helm/bellwether/Chart.yaml': 'version: 1.2.0\n',
    'README.md': 'npm install ~/bellwether-1.1.0.tgz\n',
  });
  expect(checkVersions(root, '1.2.0')).toEqual([
    'package-lock.json, at "": has 1.1.0, not 1.2.0',
    'packages/bellwether/package.json, its dependency @bellwether/raft: has 1.1.0, not 1.2.0',
    'deploy/helm/bellwether/Chart.yaml, its appVersion: has no version, not 1.2.0',
    'README.md: has 1.1.0, not 1.2.0',
  ]);
});

it.each([
  ['unreleased changes', CHANGELOG.replace('## ', '## Unreleased\n\n- More.\n\n## '), /Unreleased/],
  ['no date', CHANGELOG.replace(' - 2030-01-31', ''), /YYYY-MM-DD/],
  ['another version', CHANGELOG.replace('1.2.0', '1.1.0'), /begins with "## \[1\.1\.0]/],
  ['an empty section', CHANGELOG.replace('- A', '## [1.1.0]\n\n- A'), /lists no change/],
])('refuses a changelog with %s', (_what, text, problem) => {
  expect(checkChangelog(text, '1.2.0')).toEqual([expect.stringMatching(problem)]);
});

describe.skipIf(whyNoShell() !== undefined)(titled('npm run release', whyNoShell()), () => {
  it('runs all tests, and then packs', () => {
    const root = committed(repository());
    const { status, stderr } = release(root, '1.2.0');
    expect(status, stderr).toBe(0);
    expect(readFileSync(join(root, '../steps'), 'utf8')).toBe(
      '.ci/run\n.ci/run long\n.ci/deploy\n',
    );
    const tarball = join(root, 'release/bellwether-1.2.0.tgz');
    const digest = createHash('sha256').update(readFileSync(tarball)).digest('hex');
    expect(readFileSync(`${tarball}.sha256`, 'utf8')).toBe(`${digest}  bellwether-1.2.0.tgz\n`);
  }, 30_000);

  it('packs nothing after a failed test', () => {
    const root = committed(repository({ '.ci/deploy': '#!/bin/sh\nexit 1\n' }));
    const { status, stderr } = release(root, '1.2.0');
    expect(status).toBe(1);
    expect(stderr).toContain('".ci/deploy" failed');
    expect(existsSync(join(root, 'release/bellwether-1.2.0.tgz'))).toBe(false);
  });

  it('runs no test with --check, or while changes are not committed', () => {
    const root = committed(repository());
    expect(release(root, '1.2.0', '--check').status).toBe(0);
    writeFileSync(join(root, 'new.txt'), '');
    const { status, stderr } = release(root, '1.2.0');
    expect([status, stderr]).toEqual([1, 'release: there are changes that are not committed\n']);
    expect(existsSync(join(root, '../steps'))).toBe(false);
  });
});
