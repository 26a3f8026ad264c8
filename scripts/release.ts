// `npm run release`: checks a commit, runs every test on a fresh clone of it, and packs that clone.
import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { checkChangelog, checkVersions } from './release-checks.ts';

const USAGE = `usage: npm run release -- VERSION [--check]

Checks that everything is committed, and that the manifests, the chart, the manual and the changelog
name VERSION. Then runs .ci/run, .ci/run long and .ci/deploy in a fresh clone, which takes several
hours and needs Debian and root, and writes the tarball and its checksum to release/.
It neither tags nor publishes. With --check, it stops after the checks.`;

const TESTS = [['.ci/run'], ['.ci/run', 'long'], ['.ci/deploy']];

// npm runs a script in the directory of its package.json.
const root = process.cwd();
const git = (...args: readonly string[]): string =>
  execFileSync('git', args, { encoding: 'utf8' }).trim();

function findProblems(version: string): readonly string[] {
  return [
    ...checkVersions(root, version),
    ...checkChangelog(readFileSync('CHANGELOG.md', 'utf8'), version),
    ...(git('status', '--porcelain') === '' ? [] : ['there are changes that are not committed']),
    ...(git('tag', '--list', `v${version}`) === '' ? [] : [`the tag v${version} exists already`]),
  ];
}

function succeeds([program = '', ...args]: readonly string[], cwd: string): boolean {
  console.log(`\n== release: ${[program, ...args].join(' ')}`);
  return spawnSync(program, args, { cwd, stdio: 'inherit' }).status === 0;
}

/** A clone has no ignored files, so nothing of this checkout can get into the tarball. */
function testAndPack(version: string): number {
  const commit = git('rev-parse', 'HEAD');
  const clone = mkdtempSync(join(tmpdir(), 'bellwether-release-'));
  git('clone', '--quiet', root, clone);
  const destination = join(root, 'release');
  mkdirSync(destination, { recursive: true });
  const pack = ['npm', 'pack', '-w', 'bellwether', '--pack-destination', destination];
  const failed = [...TESTS, pack].find((command) => !succeeds(command, clone));
  if (failed !== undefined) {
    console.error(`release: "${failed.join(' ')}" failed; its clone is kept in ${clone}`);
    return 1;
  }
  rmSync(clone, { recursive: true });
  const name = `bellwether-${version}.tgz`;
  const digest = createHash('sha256').update(readFileSync(join(destination, name)));
  writeFileSync(join(destination, `${name}.sha256`), `${digest.digest('hex')}  ${name}\n`);
  console.log(`\nrelease/${name} is ready. Tag its commit: git tag v${version} ${commit}`);
  return 0;
}

function main(args: readonly string[]): number {
  if (args.includes('--help')) {
    console.log(USAGE);
    return 0;
  }
  const [version = '', ...unknown] = args.filter((arg) => arg !== '--check');
  if (!/^\d+\.\d+\.\d+(?:-[\w.]+)?$/.test(version) || unknown.length > 0) {
    console.error(USAGE);
    return 2;
  }
  const problems = findProblems(version);
  for (const problem of problems) console.error(`release: ${problem}`);
  if (problems.length > 0) return 1;
  console.log(`release: the checks for ${version} pass`);
  return args.includes('--check') ? 0 : testAndPack(version);
}

process.exitCode = main(process.argv.slice(2));
