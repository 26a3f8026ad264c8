import { readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { directoriesIn, readJson } from '../files.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

interface Manifest {
  readonly name: string;
  readonly private?: boolean;
  readonly exports: Readonly<Record<string, { readonly types?: string }>>;
}

function publicEntryPoints(directory: string): readonly string[] {
  const manifest = readJson(join(directory, 'package.json')) as Manifest;
  if (manifest.private === true) return [];
  return Object.entries(manifest.exports).flatMap(([path, { types }]) => {
    const isForOwnTests = path === './testing' && manifest.name !== 'bellwether';
    if (types === undefined || path === './internal' || isForOwnTests) return [];
    const source = join(directory, types.replace('dist', 'src').replace('.d.ts', '.ts'));
    const [firstComment = ''] = readFileSync(source, 'utf8').split('*/');
    return firstComment.includes('@internal') ? [] : [posix.join(manifest.name, path)];
  });
}

test('every entry point is listed as public, or says that it is internal', () => {
  const lines = readFileSync(join(ROOT, 'CONTRIBUTING.md'), 'utf8').split('\n');
  const row = lines.find((line) => line.includes("| users' programs")) ?? '';
  const listed = Array.from(row.matchAll(/`(.+?)`/g), ([, name]) => name);
  const found = directoriesIn(join(ROOT, 'packages')).flatMap((id) =>
    publicEntryPoints(join(ROOT, 'packages', id)),
  );
  expect(new Set(found)).toEqual(new Set(listed));
});
