/*
 * Records the files in testdata/ from Apache ZooKeeper servers under load, which are stopped with
 * kill -9. Run from the repository's root: `npm run generate -- zookeeper-files`, optionally
 * followed by releases. Fetch them first:
 *
 * mvn -q -B -f interop/zookeeper/pom.xml -Dzookeeper=3.5.10 dependency:copy-dependencies
 */
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ApacheServer, findReleases, type Release } from './apache-server.ts';
import { RandomLoad } from './random-load.ts';
import { hashOf, treeLines } from './tree-lines.ts';

const TESTDATA = 'packages/bellwether/test/moving/testdata';
const JARS = 'interop/zookeeper/target';
const REQUESTS = 1_600;
/** The approximate number of transactions per log. */
const SNAP_COUNT = 120;
const SNAPSHOTS_KEPT = 2;
/** Snapshot compression, for the releases that support it. */
const PACKING: Readonly<Record<string, string>> = { '3.7': 'snappy', '3.8': 'gz' };

async function record(release: Release): Promise<void> {
  const { version } = release;
  const directory = mkdtempSync(join(tmpdir(), 'record-files-'));
  const packing = PACKING[version.slice(0, 3)];
  const packed = packing === undefined ? [] : [`snapshot.compression.method=${packing}`];
  const properties = [`snapCount=${SNAP_COUNT}`, 'preAllocSize=8', ...packed];
  const server = await ApacheServer.start(release, directory, properties);
  const kinds = { hasModernZnodes: !version.startsWith('3.4') };
  const [client] = await new RandomLoad(server.port, kinds, 7).run(REQUESTS);
  const lines = await treeLines(client!);
  await server.end();
  keep(directory, version, {
    znodes: lines.length,
    ephemerals: lines.filter((line) => / [1-9]\d*:\d+ (null|")/.test(line)).length,
    tree: hashOf(lines),
  });
  rmSync(directory, { recursive: true });
}

/** The newest snapshots, and the logs from the first of them on. */
function keep(directory: string, version: string, expected: object): void {
  const from = join(directory, 'version-2');
  const to = join(TESTDATA, version);
  rmSync(to, { recursive: true, force: true });
  mkdirSync(join(to, 'version-2'), { recursive: true });
  const zxidOf = (name: string): number => Number.parseInt(name.split('.')[1] ?? '', 16);
  const named = (kind: string): readonly string[] =>
    readdirSync(from)
      .filter((name) => name.startsWith(kind))
      .toSorted((a, b) => zxidOf(a) - zxidOf(b));
  const snapshots = named('snapshot.').slice(-SNAPSHOTS_KEPT);
  const logs = named('log.');
  const first = logs.findLastIndex((name) => zxidOf(name) <= zxidOf(snapshots[0]!));
  for (const name of [...snapshots, ...logs.slice(Math.max(0, first))]) {
    cpSync(join(from, name), join(to, 'version-2', name));
  }
  writeFileSync(join(to, 'expected.json'), `${JSON.stringify(expected, undefined, 2)}\n`);
}

const wanted = process.argv.slice(2);
for (const release of findReleases(JARS)) {
  if (release.version === 'installed') continue;
  if (wanted.length > 0 && !wanted.includes(release.version)) continue;
  await record(release);
  process.stdout.write(`${release.version}\n`);
}
