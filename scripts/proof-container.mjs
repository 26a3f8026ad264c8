/*
 * Builds the image of deploy/Containerfile, and runs the tests that start it. Needs
 * Linux, root and Debian's buildah. Only the packages of a minimal Debian are fetched, by
 * mmdebstrap; BASE=IMAGE selects another base image with Node.js. Arguments go to vitest.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const env = { BUILDAH_ISOLATION: 'chroot', ...process.env };
const IMAGE = 'localhost/bellwether-proof';
const run = (program, ...args) =>
  execFileSync(program, args, {
    env,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  }).trim();

function makeBase(directory) {
  const archive = join(directory, 'base.tar');
  // Node.js links to libatomic.
  run('mmdebstrap', '--quiet', '--variant=minbase', '--include=libatomic1', 'bookworm', archive);
  const container = run('buildah', 'from', 'scratch');
  run('buildah', 'add', '--quiet', container, archive, '/');
  const node = realpathSync(process.execPath);
  run('buildah', 'copy', '--quiet', container, node, '/usr/local/bin/node');
  run('buildah', 'commit', '--quiet', '--rm', container, `${IMAGE}-base`);
  return `${IMAGE}-base`;
}

const directory = mkdtempSync(join(tmpdir(), 'bellwether-image-'));
let container;
try {
  run('npm', 'pack', '--silent', '-w', 'bellwether', '--pack-destination', directory);
  cpSync('deploy', join(directory, 'deploy'), { recursive: true });
  const base = process.env.BASE ?? makeBase(directory);
  const file = join(directory, 'deploy', 'Containerfile');
  run(
    'buildah',
    'build',
    '--quiet',
    '--build-arg',
    `BASE=${base}`,
    '-t',
    IMAGE,
    '-f',
    file,
    directory,
  );
  console.log(run('buildah', 'images', '--format', '{{.Name}} {{.Size}}', IMAGE));
  container = run('buildah', 'from', IMAGE);
  const variables = '{{range .OCIv1.Config.Env}}{{println .}}{{end}}';
  const given = {
    CONTAINER_ROOT: run('buildah', 'mount', container),
    CONTAINER_VARIABLES: run('buildah', 'inspect', '--type', 'image', '--format', variables, IMAGE),
  };
  const args = ['vitest', 'run', ...process.argv.slice(2)];
  process.exitCode =
    spawnSync('npx', args, { stdio: 'inherit', env: { ...env, ...given } }).status ?? 1;
} finally {
  if (container !== undefined) run('buildah', 'rm', container);
  for (const image of [IMAGE, `${IMAGE}-base`]) {
    spawnSync('buildah', ['rmi', '--force', image], { env, stdio: 'ignore' });
  }
  rmSync(directory, { recursive: true, force: true });
}
