// What must name the new version before `npm run release` starts its tests.
import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { directoriesIn, filesBelow, readJson } from './files.ts';

interface Manifest {
  readonly version?: string;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
}

/** A place that names a version. */
interface Mention {
  readonly place: string;
  readonly version: string | undefined;
}

const CHART = 'deploy/helm/bellwether/Chart.yaml';
const OWN_PACKAGE = /^(?:bellwether$|@bellwether\/|example-)/;

function mentionsIn(place: string, manifest: Manifest = {}): readonly Mention[] {
  const dependencies = Object.entries({ ...manifest.dependencies, ...manifest.devDependencies })
    .filter(([name]) => OWN_PACKAGE.test(name))
    .map(([name, version]) => ({ place: `${place}, its dependency ${name}`, version }));
  return [{ place, version: manifest.version }, ...dependencies];
}

function inManifests(root: string): readonly Mention[] {
  const workspaces = ['packages', 'examples'].flatMap((parent) =>
    directoriesIn(join(root, parent)).map((name) => `${parent}/${name}`),
  );
  const { packages: locked } = readJson(join(root, 'package-lock.json')) as {
    readonly packages: Readonly<Record<string, Manifest>>;
  };
  return ['', ...workspaces].flatMap((directory) => {
    const file = join(directory, 'package.json');
    // A folder without a manifest, such as an example in Java, is not in the lock file.
    if (locked[directory] === undefined) return [];
    return [
      ...mentionsIn(file, readJson(join(root, file)) as Manifest),
      ...mentionsIn(`package-lock.json, at "${directory}"`, locked[directory]),
    ];
  });
}

function inChart(root: string): readonly Mention[] {
  const text = readFileSync(join(root, CHART), 'utf8');
  return ['version', 'appVersion'].map((key) => ({
    place: `${CHART}, its ${key}`,
    version: new RegExp(`^${key}: (\\S+)`, 'm').exec(text)?.[1],
  }));
}

/** The manual's commands install the tarball by its file name. */
function inManual(root: string): readonly Mention[] {
  const pages = filesBelow(root, '.md').filter((page) => !page.endsWith('CHANGELOG.md'));
  return pages.flatMap((page) =>
    Array.from(readFileSync(page, 'utf8').matchAll(/\bbellwether-(\d\S*)\.tgz/g), (match) => ({
      place: relative(root, page),
      version: match[1],
    })),
  );
}

/** Returns one line for each place that names another version than this one. */
export function checkVersions(root: string, version: string): readonly string[] {
  const wrong = [...inManifests(root), ...inChart(root), ...inManual(root)]
    .filter((mention) => mention.version !== version)
    .map((mention) => `${mention.place}: has ${mention.version ?? 'no version'}, not ${version}`);
  return [...new Set(wrong)];
}

/** The changelog must begin with a dated section for this version that lists some changes. */
export function checkChangelog(text: string, version: string): readonly string[] {
  const [heading = '', ...lines] = (text.split(/^## /m)[1] ?? '').split('\n');
  if (heading.replace(/ - \d{4}-\d\d-\d\d$/, ' - DATE') !== `[${version}] - DATE`) {
    return [`CHANGELOG.md: begins with "## ${heading}", not "## [${version}] - YYYY-MM-DD"`];
  }
  const hasChanges = lines.some((line) => line.startsWith('- '));
  return hasChanges ? [] : [`CHANGELOG.md: the section of ${version} lists no change`];
}
