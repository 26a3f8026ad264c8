import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, onTestFinished, test } from 'vitest';
import { checkInstallation } from '../installation.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

function repositoryWith(manifests: Readonly<Record<string, object>>): string {
  const root = mkdtempSync(join(tmpdir(), 'bellwether-installation-'));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  for (const [directory, manifest] of Object.entries(manifests)) {
    const file = join(root, directory, 'package.json');
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, JSON.stringify(manifest));
  }
  return root;
}

describe('the installed package', () => {
  test('is in order here', () => {
    expect(checkInstallation(ROOT)).toEqual([]);
  });

  test('has commands that can be linked before they are built', () => {
    const bin = { a: './dist/cli.js', b: 'bin/b.cjs' };
    expect(checkInstallation(repositoryWith({ 'packages/a': { bin } }))).toEqual([
      'packages/a/package.json: npm links "a" before dist is built: name a tracked file',
    ]);
  });

  test('brings what its dependencies need', () => {
    const root = repositoryWith({
      'packages/a': { dependencies: { b: '1', c: '1' }, bundleDependencies: true },
      'node_modules/b': { dependencies: { c: '1', d: '1' } },
    });
    expect(checkInstallation(root)).toEqual([
      'packages/a/package.json: "dependencies" lacks d, which b needs in the bundle',
    ]);
  });

  test("is the same when installed from the repository's URL", () => {
    const bin = { b: 'bin/b.cjs' };
    const exports = { '.': { types: './dist/a.d.ts' }, './b': './b.js' };
    const product = { name: 'b', exports, files: ['src', '!src/x'], bin, dependencies: { z: '1' } };
    const root = {
      name: 'b',
      exports: {
        '.': { types: './packages/bellwether/dist/a.d.ts' },
        './b': './packages/bellwether/b.js',
      },
      files: [
        'packages/bellwether/src',
        '!packages/bellwether/src/x',
        'packages/bellwether/package.json',
      ],
      bin: { b: 'packages/bellwether/bin/b.cjs' },
      dependencies: { z: '1' },
    };
    const manifests = { 'packages/bellwether': product, '.': root };
    expect(checkInstallation(repositoryWith(manifests))).toEqual([]);
    const outdated = { ...manifests, '.': { ...root, dependencies: {} } };
    expect(checkInstallation(repositoryWith(outdated))).toEqual([
      'package.json: "dependencies" has to be {"z":"1"}',
    ]);
  });
});
