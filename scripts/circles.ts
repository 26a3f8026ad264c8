import { readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { directoriesIn, importsOf, sourcesBelow } from './files.ts';

/**
 * The linter forbids runtime import cycles. A class and its parts may still import each other's
 * types, but a larger cycle couples folders that should be readable separately.
 */
const FILES_MAX = 6;

/** For each file, the files that it imports. */
type Imports = ReadonlyMap<string, readonly string[]>;

/** Reports each large import cycle in the packages' sources, including type imports. */
export function checkCircles(root: string): readonly string[] {
  const files = directoriesIn(join(root, 'packages')).flatMap((id) =>
    sourcesBelow(join(root, 'packages', id, 'src')),
  );
  return circlesIn(new Map(files.map((file) => [file, filesImportedBy(file)])))
    .filter((circle) => circle.length > FILES_MAX)
    .map((circle) => circle.map((file) => relative(root, file)))
    .map((circle) => `${circle.length} files import each other: ${circle.join(', ')}`);
}

/** The strongly connected components of the import graph. */
export function circlesIn(imports: Imports): readonly (readonly string[])[] {
  const reach = new Map([...imports.keys()].map((file) => [file, reachedFrom(file, imports)]));
  return [...reach].flatMap(([file, reached]) => {
    const circle = [...reached].filter((other) => reach.get(other)?.has(file)).sort();
    return circle[0] === file ? [circle] : [];
  });
}

function reachedFrom(file: string, imports: Imports): ReadonlySet<string> {
  const reached = new Set(imports.get(file));
  for (const each of reached) for (const next of imports.get(each) ?? []) reached.add(next);
  return reached;
}

function filesImportedBy(file: string): readonly string[] {
  return importsOf(readFileSync(file, 'utf8'))
    .filter(({ specifier }) => specifier.startsWith('.'))
    .map(({ specifier }) => join(dirname(file), specifier));
}
