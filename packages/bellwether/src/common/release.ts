import { createRequire } from 'node:module';

interface Manifest {
  readonly version: string;
  /**
   * The release day, such as `2026-12-18`. Used as the build date, so that builds are reproducible.
   */
  readonly releaseDate: string;
}

/** Resolved by package name, which works wherever this file is compiled to. */
const manifest = createRequire(import.meta.url)('bellwether/package.json') as Manifest;

export function packageVersion(): string {
  return manifest.version;
}

/**
 * The ZooKeeper version whose protocol is implemented, our own version, and the build date. Tools
 * parse this string and fail if the date is missing. The date has the format of ZooKeeper 3.6, the
 * only one that go-zookeeper 1.0.4 and Metricbeat accept.
 */
export const REPORTED_VERSION = `3.9.0-bellwether-${manifest.version}, built on ${builtOn()}`;

function builtOn(): string {
  const [year, month, day] = manifest.releaseDate.split('-');
  return `${month}/${day}/${year} 00:00 GMT`;
}
