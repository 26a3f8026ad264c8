import { existsSync, readFileSync } from 'node:fs';
import { builtinModules } from 'node:module';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import { directoriesIn, type ImportedModule, importsOf, readJson, sourcesBelow } from './files.ts';
import { checkInstallation } from './installation.ts';

/** The packages that each package may import. See docs/ARCHITECTURE.md. */
export const ARROWS: Readonly<Record<string, readonly string[]>> = {
  basics: [],
  raft: [],
  storage: ['raft'],
  cluster: ['basics', 'raft', 'storage'],
  sqlite: ['basics', 'cluster'],
  folder: ['basics', 'cluster'],
  protocol: [],
  coordination: ['protocol'],
  'zookeeper-files': ['protocol'],
  client: ['basics', 'protocol'],
  availability: [],
  bellwether: [
    'basics',
    'raft',
    'storage',
    'cluster',
    'sqlite',
    'folder',
    'protocol',
    'coordination',
    'availability',
    'client',
    'zookeeper-files',
  ],
  simulator: [
    'basics',
    'raft',
    'storage',
    'cluster',
    'protocol',
    'coordination',
    'bellwether',
    'client',
    'folder',
  ],
  testbed: [],
  dashboard: ['basics', 'raft', 'storage', 'cluster', 'bellwether', 'simulator', 'client'],
};

/** The folders of packages/bellwether/src, lowest first. Each imports only those before it. */
const LAYERS: readonly string[] = [
  'common',
  'tls',
  'remote',
  'node',
  'objects',
  'zookeeper',
  'config',
  'tools',
  'serve',
  'app',
  'run',
  'testing',
  'cli',
];

/**
 * The folders of packages/cluster/src, and the others that each may import. `service` and
 * `consensus` run on different threads, and only exchange messages.
 */
const CLUSTER_LAYERS: Readonly<Record<string, readonly string[]>> = {
  library: ['service', 'shared'],
  service: ['shared'],
  consensus: ['shared'],
  shared: [],
};

/** These layers work without ZooKeeper's protocol, and so import none of its packages. */
const PROTOCOL_NEUTRAL: ReadonlySet<string> = new Set(['common', 'tls', 'node']);
const ZOOKEEPER_PACKAGES = ['protocol', 'coordination', 'client', 'zookeeper-files'];

/** Any package's tests may import these, but no package's source may. */
const FOR_TESTS: ReadonlySet<string> = new Set(['testbed']);

/** These packages bundle their dependencies, so users do not install those. */
const BUILT_INTO_ONE: ReadonlySet<string> = new Set(['bellwether', 'dashboard']);

/** These packages use no I/O, clock or randomness. */
const PURE: ReadonlySet<string> = new Set([
  'raft',
  'protocol',
  'coordination',
  'availability',
  'zookeeper-files',
]);

interface Manifest {
  readonly name?: string;
  readonly exports?: Readonly<Record<string, unknown>>;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly peerDependenciesMeta?: Readonly<Record<string, unknown>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
}

interface Package {
  /** The directory name. */
  readonly id: string;
  readonly directory: string;
  readonly manifest: Manifest;
  /** The root manifest, whose dependencies tests may use too. */
  readonly rootManifest: Manifest;
}

interface Import extends ImportedModule {
  readonly file: string;
  readonly part: 'src' | 'test';
}

/**
 * Checks every import against the package and layer rules.
 *
 * @param root the repository
 * @returns one message per violation, starting with `file:line`
 */
export function checkStructure(root: string): readonly string[] {
  const rootManifest = readJson(join(root, 'package.json')) as Manifest;
  const ids = directoriesIn(join(root, 'packages'));
  const packages = ids.map((id): Package => {
    const directory = resolve(root, 'packages', id);
    const manifest = readJson(join(directory, 'package.json')) as Manifest;
    return { id, directory, manifest, rootManifest };
  });
  if (packages.length === 0) return ['there are no packages'];
  const problems = packages.flatMap((each) => checkPackage(each, packages));
  const prefix = resolve(root) + sep;
  const own = problems.map((problem) => problem.replace(prefix, ''));
  return [...own, ...checkInstallation(root)];
}

function checkPackage(checked: Package, packages: readonly Package[]): readonly string[] {
  if (ARROWS[checked.id] === undefined) {
    return [`${checked.directory}: the package has no place in ARROWS (scripts/structure.ts)`];
  }
  const imports = [...importsIn(checked, 'src'), ...importsIn(checked, 'test')];
  return [
    ...imports.flatMap((imported) => {
      const problem = checkImport(imported, checked, packages) ?? checkLayer(imported, checked);
      return problem === undefined
        ? []
        : [`${imported.file}:${imported.line}: "${imported.specifier}" ${problem}`];
    }),
    ...checkReferences(checked, imports, packages),
    ...checkPurity(checked),
  ];
}

function importsIn(checked: Package, part: Import['part']): readonly Import[] {
  return sourcesBelow(join(checked.directory, part)).flatMap((file) =>
    importsOf(readFileSync(file, 'utf8')).map((imported) => ({ ...imported, file, part })),
  );
}

function checkImport(
  imported: Import,
  checked: Package,
  packages: readonly Package[],
): string | undefined {
  const { specifier } = imported;
  if (specifier.startsWith('.')) return checkRelative(imported, checked);
  // Subpath imports stay within their package.
  if (specifier.startsWith('#')) return undefined;
  if (specifier.startsWith('node:')) return checkBuiltin(imported, checked);
  if (builtinModules.includes(specifier)) return `is a Node.js module: write "node:${specifier}"`;
  const target = packages.find(({ manifest }) => isOf(specifier, manifest.name ?? ''));
  return target ? checkArrow(imported, checked, target) : checkThirdParty(imported, checked);
}

function checkRelative({ file, part, specifier }: Import, checked: Package): string | undefined {
  const target = resolve(dirname(file), specifier);
  const home = part === 'src' ? join(checked.directory, 'src') : checked.directory;
  if (!target.startsWith(home + sep)) return 'leaves the package: import it by its name';
  if (target.startsWith(join(checked.directory, 'dist') + sep))
    return 'is built: import the source';
  return undefined;
}

/** Returns the top folder of a source file, or '' for an entry point. */
type LayerOf = (path: string) => string;

function checkLayer(imported: Import, { id, directory }: Package): string | undefined {
  if (imported.part !== 'src') return undefined;
  const layerOf: LayerOf = (path) =>
    relative(join(directory, 'src'), dirname(path)).split(sep)[0] ?? '';
  if (id === 'cluster') return checkClusterLayer(imported, layerOf);
  return id === 'bellwether' ? checkBellwetherLayer(imported, layerOf) : undefined;
}

function checkClusterLayer({ file, specifier }: Import, layerOf: LayerOf): string | undefined {
  if (!specifier.startsWith('.')) return undefined;
  const [from, to] = [layerOf(file), layerOf(resolve(dirname(file), specifier))];
  if (from === '') {
    const isAllowed = to !== 'consensus' || basename(file) === 'testing.ts';
    return isAllowed ? undefined : 'runs on the consensus thread: only testing.ts may export it';
  }
  const allowed = CLUSTER_LAYERS[from];
  if (allowed === undefined) return `is imported in ${from}/, which is not in CLUSTER_LAYERS`;
  if (to === from || allowed.includes(to)) return undefined;
  return `is not in a lower layer: ${from}/ must not import ${to || 'an entry point'}`;
}

function checkBellwetherLayer({ file, specifier }: Import, layerOf: LayerOf): string | undefined {
  const from = layerOf(file);
  // The entry points lie above all layers.
  if (from === '') return undefined;
  if (!LAYERS.includes(from)) return `is imported in ${from}/, which is not in LAYERS`;
  if (!specifier.startsWith('.')) {
    const isZookeeper = ZOOKEEPER_PACKAGES.some((id) => isOf(specifier, `@bellwether/${id}`));
    const isForbidden = isZookeeper && PROTOCOL_NEUTRAL.has(from);
    return isForbidden ? `is part of ZooKeeper's protocol: ${from}/ must not import it` : undefined;
  }
  const to = layerOf(resolve(dirname(file), specifier));
  if (from === 'objects' && to !== from && to !== 'common') {
    return 'is not in common/, the only other layer that objects/ may import';
  }
  const isBelow = LAYERS.slice(0, LAYERS.indexOf(from) + 1).includes(to);
  return isBelow
    ? undefined
    : `is in a higher layer: ${from}/ must not import ${to || 'an entry point'}`;
}

function checkBuiltin({ part }: Import, { id }: Package): string | undefined {
  return part === 'src' && PURE.has(id) ? `is not allowed in the pure package ${id}` : undefined;
}

function checkArrow(imported: Import, checked: Package, target: Package): string | undefined {
  const { name = '' } = target.manifest;
  if (!isExported(imported.specifier, target)) return `reaches into the package: import "${name}"`;
  if (target.id === checked.id) {
    // A test may import its own built package by name, as a user does.
    return imported.part === 'src' ? 'is the package itself: import the file' : undefined;
  }
  const isForTests = imported.part === 'test' && FOR_TESTS.has(target.id);
  if (!isForTests && !(ARROWS[checked.id] ?? []).includes(target.id)) {
    return `is not an allowed dependency: ${checked.id} must not import ${target.id}`;
  }
  return checkDeclared(name, imported, checked);
}

/** Whether the specifier is the package or one of its declared exports. */
function isExported(specifier: string, { manifest }: Package): boolean {
  const path = `.${specifier.slice(manifest.name?.length)}`;
  return path === '.' || manifest.exports?.[path] !== undefined;
}

function checkThirdParty(imported: Import, checked: Package): string | undefined {
  const { specifier, part } = imported;
  if (part === 'src' && PURE.has(checked.id))
    return `is not allowed in the pure package ${checked.id}`;
  const depth = specifier.startsWith('@') ? 2 : 1;
  return checkDeclared(specifier.split('/').slice(0, depth).join('/'), imported, checked);
}

function checkDeclared(name: string, { part }: Import, checked: Package): string | undefined {
  const { manifest, rootManifest } = checked;
  const forSources = { ...manifest.dependencies, ...manifest.peerDependenciesMeta };
  if (forSources[name] !== undefined) return undefined;
  const mayBeForDevelopment = part === 'test' || BUILT_INTO_ONE.has(checked.id);
  if (mayBeForDevelopment && manifest.devDependencies?.[name] !== undefined) return undefined;
  if (part === 'test' && rootManifest.devDependencies?.[name] !== undefined) return undefined;
  return `is not among the dependencies in ${checked.id}/package.json`;
}

/** Without the reference `tsc -b` may compile against an outdated build of the other package. */
function checkReferences(
  checked: Package,
  imports: readonly Import[],
  packages: readonly Package[],
): readonly string[] {
  const file = join(checked.directory, 'src', 'tsconfig.json');
  if (!existsSync(file)) return [`${file}: it is missing`];
  const { references = [] } = readJson(file) as { references?: readonly { path: string }[] };
  const referenced = new Set(references.map(({ path }) => resolve(dirname(file), path)));
  const imported = imports.filter(({ part }) => part === 'src').map(({ specifier }) => specifier);
  return packages
    .filter(({ id }) => (ARROWS[checked.id] ?? []).includes(id))
    .filter(({ manifest }) => imported.some((specifier) => isOf(specifier, manifest.name ?? '')))
    .filter(({ directory }) => !referenced.has(join(directory, 'src')))
    .map(({ id }) => `${file}: "references" lacks ${id}, which src imports`);
}

/** The compiler keeps a package pure only while its tsconfig includes no Node.js or DOM types. */
function checkPurity(checked: Package): readonly string[] {
  if (!PURE.has(checked.id)) return [];
  const file = join(checked.directory, 'src', 'tsconfig.json');
  const { compilerOptions = {} } = readJson(file) as { compilerOptions?: Record<string, unknown> };
  return ['lib', 'types', 'typeRoots']
    .filter((option) => option in compilerOptions)
    .map((option) => `${file}: "${option}" would let the pure package ${checked.id} see more`);
}

function isOf(specifier: string, name: string): boolean {
  return specifier === name || specifier.startsWith(`${name}/`);
}
