import { spawnSync } from 'node:child_process';
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { scratchDirectory } from '../support/scratch.ts';

const PACKAGE = fileURLToPath(new URL('../../', import.meta.url));

/** The package as npm links it: with nothing built, and with more `files`. */
function launchWith(files: Readonly<Record<string, string>>, version = process.versions.node) {
  const home = scratchDirectory({ 'package.json': '{ "type": "module" }', ...files });
  cpSync(join(PACKAGE, 'bin'), join(home, 'bin'), { recursive: true });
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [`--import=${asVersion(version)}`, join(home, 'bin', 'bellwether.cjs'), 'dev', '--nodes', '1'],
    { encoding: 'utf8' },
  );
  return { status, stdout, stderr };
}

const asVersion = (version: string): string =>
  `data:text/javascript,Object.defineProperty(process.versions,'node',{value:'${version}'})`;

describe('the command that npm links', () => {
  test('exists before anything is built', () => {
    const { bin } = JSON.parse(readFileSync(join(PACKAGE, 'package.json'), 'utf8')) as {
      readonly bin: Readonly<Record<string, string>>;
    };
    expect(bin).toEqual({ bellwether: 'bin/bellwether.cjs' });
  });

  test('says what to do when nothing is built', () => {
    const { status, stdout, stderr } = launchWith({});
    expect(stderr).toMatch(/^bellwether: nothing is built yet: run "npm run build" in \/.*\n$/);
    expect({ status, stdout }).toEqual({ status: 1, stdout: '' });
  });

  test('says which Node.js is needed', () => {
    const { status, stderr } = launchWith(
      { 'dist/cli.js': 'this is no program that an old Node.js could read' },
      '18.20.8',
    );
    const sentence = `Node.js 26 or newer is needed, this is ${process.version}`;
    expect({ status, stderr }).toEqual({ status: 1, stderr: `bellwether: ${sentence}\n` });
  });

  test.each([
    ['20.18.3', 1],
    ['20.19.0', 0],
    ['21.7.3', 1],
    ['22.11.0', 1],
    ['22.12.0', 0],
    ['24.0.0', 0],
    ['26.0.0', 0],
  ])('on Node.js %s ends with code %i', (version, code) => {
    const { status, stderr } = launchWith({ 'dist/cli.js': '' }, version);
    expect(status).toBe(code);
    expect(stderr.includes('Node.js 26 or newer is needed')).toBe(code === 1);
  });

  test.each([
    ['one piece where it is installed', {}, 'bundle'],
    ['what was compiled last in a checkout', { 'dist/.tsbuildinfo': '' }, 'dist'],
  ])('runs %s', (_title, more, expected) => {
    const programs = {
      'bundle/cli.js': "console.log('bundle');",
      'dist/cli.js': "console.log('dist');",
    };
    expect(launchWith({ ...programs, ...more }).stdout).toBe(`${expected}\n`);
  });

  test('passes on arguments and exit code', () => {
    const program = 'console.log(process.argv.slice(2).join()); process.exit(7);';
    const { status, stdout } = launchWith({ 'dist/cli.js': program });
    expect({ status, stdout }).toEqual({ status: 7, stdout: 'dev,--nodes,1\n' });
  });
});
