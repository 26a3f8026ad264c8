import { execFile } from 'node:child_process';
import { copyFileSync, readFileSync, symlinkSync } from 'node:fs';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { manifestOf, output, ROOT } from './manifests.ts';
import { PROGRAMS, withBellwetherAlone } from './programs.ts';
import { tarballOf } from './prepared.ts';
import { EmptyProject } from './project.ts';
import { freePort, serve } from './servers.ts';

describe('one tarball, installed with `npm i -g` where no registry can be reached', () => {
  const project = new EmptyProject();
  const { directory } = project;
  const GLOBAL = ['-g', '--prefix', directory, '--offline', '--cache', join(directory, 'cache')];
  const command = join(directory, 'bin', 'bellwether');
  let said = '';

  beforeAll(async () => {
    const args = ['install', ...GLOBAL, tarballOf('bellwether')];
    const { stdout, stderr } = await promisify(execFile)('npm', args, { cwd: directory });
    said = stdout + stderr;
    // A project that has what is installed there, and nothing else.
    symlinkSync(join(directory, 'lib', 'node_modules'), join(directory, 'node_modules'));
  });

  afterAll(() => project.remove());

  it('comes without a warning, and lacks nothing', async () => {
    expect(said.trim()).toMatch(/^added 1 package in \S+$/);
    expect(await output('npm', ['ls', '--all', ...GLOBAL], directory)).not.toContain('UNMET');
  });

  it('is a command, and a cluster that its client can use', async () => {
    expect(await output(command, ['--version'], directory)).toContain(
      manifestOf('bellwether').version,
    );
    const port = String(await freePort());
    const args = ['dev', '--nodes', '1', '--port', port, '--data', 'data'];
    const [, pages = ''] = await serve(command, args, directory, /^dashboard: (\S+) /m);
    project.write('client.mjs', withBellwetherAlone(PROGRAMS['client.mjs']));
    const printed = await output(process.execPath, ['client.mjs'], directory, {
      CLIENT_PORT: port,
    });
    expect(printed).toBe('one held\n');
    const page = await fetch(pages, { headers: { accept: 'text/html' } });
    expect(await page.text()).toContain('<title>Bellwether</title>');
    const licenses = await (await fetch(new URL('LICENSES.md', pages))).text();
    expect(licenses).toMatch(/preact[^]*uplot/i);
  });
});

it('the empty project of docs/guides/embedding.md, made by the commands of the page', async () => {
  const project = new EmptyProject({});
  onTestFinished(() => project.remove());
  const { directory } = project;
  const tarball = tarballOf('bellwether');
  copyFileSync(tarball, join(directory, basename(tarball)));
  const page = readFileSync(join(ROOT, 'docs/guides/embedding.md'), 'utf8');
  const [commands = 'false'] = /^mkdir accounts.*?(?=^```)/ms.exec(page) ?? [];
  await output('sh', ['-ec', commands], directory, { npm_config_offline: 'true' });
  project.write('accounts/embedded.js', PROGRAMS['embedded.mjs']);
  expect(await project.run('accounts/embedded.js')).toBe('42 42\n');
});
