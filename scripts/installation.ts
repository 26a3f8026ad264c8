import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { directoriesIn, readJson } from './files.ts';

type Entry = string | { readonly [condition: string]: Entry };

interface Manifest {
  readonly name?: string;
  readonly version?: string;
  readonly exports?: Readonly<Record<string, Entry>>;
  readonly typesVersions?: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>>;
  readonly files?: readonly string[];
  readonly bin?: Readonly<Record<string, string>>;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly bundleDependencies?: boolean | readonly string[];
  readonly peerDependencies?: Readonly<Record<string, string>>;
  readonly peerDependenciesMeta?: Readonly<Record<string, unknown>>;
}

/**
 * Checks the manifests for errors that would break an installation.
 *
 * @param root the repository
 * @returns one message per problem
 */
export function checkInstallation(root: string): readonly string[] {
  const problems = directoriesIn(join(root, 'packages')).flatMap((id) => {
    const file = join('packages', id, 'package.json');
    const manifest = readJson(join(root, file)) as Manifest;
    return [
      ...checkCommands(manifest),
      ...checkBundle(manifest, root),
      ...checkPeers(manifest),
    ].map((problem) => `${file}: ${problem}`);
  });
  return [...problems, ...checkRepository(root)];
}

function checkCommands({ bin = {} }: Manifest): readonly string[] {
  return Object.entries(bin)
    .filter(([, path]) => path.includes('dist/'))
    .map(([name]) => `npm links "${name}" before dist is built: name a tracked file`);
}

/**
 * For an entry of "peerDependencies", even an optional one, npm downloads the metadata of the peer
 * and of all its peers, which for Drizzle takes a minute. It ignores an entry that is only in
 * "peerDependenciesMeta", which pnpm treats as an optional peer of any version.
 */
function checkPeers({ peerDependencies = {} }: Manifest): readonly string[] {
  return Object.keys(peerDependencies).map(
    (name) => `the peer ${name} makes npm ask a registry: list it only in "peerDependenciesMeta"`,
  );
}

/** npm bundles only direct dependencies, so transitive ones must be listed too. */
function checkBundle(manifest: Manifest, root: string): readonly string[] {
  const { dependencies = {}, bundleDependencies: bundled = [] } = manifest;
  const names = Array.isArray(bundled) ? bundled : Object.keys(dependencies);
  return names.flatMap((name) => {
    const file = join(root, 'node_modules', name, 'package.json');
    if (!existsSync(file)) return [];
    const needed = Object.keys((readJson(file) as Manifest).dependencies ?? {});
    return needed
      .filter((each) => dependencies[each] === undefined)
      .map((each) => `"dependencies" lacks ${each}, which ${name} needs in the bundle`);
  });
}

const PRODUCT = 'packages/bellwether';
/** The root has the originals of these files, and the product a copy. */
const MANUAL = /^!?(docs|deploy|CHANGELOG\.md)(\/|$)/;

/**
 * Installing the repository by URL must yield the package `bellwether`, so the manifests must
 * agree.
 */
function checkRepository(root: string): readonly string[] {
  if (!existsSync(join(root, PRODUCT, 'package.json'))) return [];
  const product = readJson(join(root, PRODUCT, 'package.json')) as Manifest;
  const repository = readJson(join(root, 'package.json')) as Manifest;
  return Object.entries(asSeenFromRoot(product))
    .filter(([key, value]) => !isDeepStrictEqual(repository[key as keyof Manifest], value))
    .map(([key, value]) => `package.json: "${key}" has to be ${JSON.stringify(value)}`);
}

function asSeenFromRoot(product: Manifest): Readonly<Record<string, unknown>> {
  const { name, version, exports = {}, files = [], bin = {} } = product;
  const { dependencies, bundleDependencies, typesVersions } = product;
  return {
    name,
    version,
    dependencies,
    bundleDependencies,
    peerDependenciesMeta: product.peerDependenciesMeta,
    exports: mapValues(exports, (entry, key) =>
      key === './package.json' ? entry : entryBelow(entry),
    ),
    typesVersions:
      typesVersions &&
      mapValues(typesVersions, (paths) => mapValues(paths, (targets) => targets.map(below))),
    bin: mapValues(bin, below),
    files: [
      ...files.map((path) => (MANUAL.test(path) ? path : below(path))),
      `${PRODUCT}/package.json`,
    ],
  };
}

/** `./dist` is `./packages/bellwether/dist`, and `!dist` is `!packages/bellwether/dist`. */
const below = (path: string): string => path.replace(/^(!?(?:\.\/)?)/, `$1${PRODUCT}/`);

const entryBelow = (entry: Entry): Entry =>
  typeof entry === 'string' ? below(entry) : mapValues(entry, entryBelow);

function mapValues<From, To>(
  record: Readonly<Record<string, From>>,
  change: (value: From, key: string) => To,
): Readonly<Record<string, To>> {
  return Object.fromEntries(
    Object.entries(record).map(([key, value]) => [key, change(value, key)]),
  );
}
