import { execFile } from 'node:child_process';
import { copyFileSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { output, ROOT } from './manifests.ts';
import { CONSUMERS, PROGRAMS, TYPED_WITHOUT_SIMULATOR, withBellwetherAlone } from './programs.ts';
import { EmptyProject, tarballOf } from './project.ts';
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

  it('has the license of everything that it brings', () => {
    const bundled = join(directory, 'lib', 'node_modules', 'bellwether', 'node_modules');
    const entries = readdirSync(bundled, { recursive: true, encoding: 'utf8' });
    const packages = entries.filter((path) => /^(@[^/]+\/)?[^@./][^/]*$/.test(path));
    expect(packages).toContain('@bellwether/client');
    expect(packages).toContain('zod');
    const licensed = (name: string): boolean => entries.includes(`${name}/LICENSE`);
    expect(packages.filter((name) => !licensed(name))).toEqual([]);
  });

  it('is a command, and a cluster that its client can use', async () => {
    expect(await output(command, ['--version'], directory)).toMatch(/^0\.3\.0/);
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

  it('is a library', async () => {
    project.write('embedded.mjs', PROGRAMS['embedded.mjs']);
    expect(await project.run('embedded.mjs')).toBe('42 42\n');
  });

  it.each(CONSUMERS)('has types by the rules of $name', async (consumer) => {
    project.write(consumer.file, withBellwetherAlone(TYPED_WITHOUT_SIMULATOR));
    await project.compile(consumer, ROOT);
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

it('the client, installed alone where no registry can be reached', async () => {
  const project = new EmptyProject();
  onTestFinished(() => project.remove());
  const offline = ['--offline', '--cache', join(project.directory, 'cache')];
  await project.install(...offline, tarballOf('@bellwether/client'));
  project.write(
    'names.mjs',
    `import { Client } from '@bellwether/client';
    import { Lock } from '@bellwether/client/recipes';
    console.log(Client.name, Lock.name);`,
  );
  expect(await project.run('names.mjs')).toBe('Client Lock\n');
});
