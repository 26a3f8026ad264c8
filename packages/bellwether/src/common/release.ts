import { createRequire } from 'node:module';

interface Manifest {
  readonly version: string;
  /** The day of the release, `2026-12-18`: the same in whichever place and whenever it is built. */
  readonly releaseDate: string;
}

/** By its name, which it has wherever this file is compiled to. */
const manifest = createRequire(import.meta.url)('bellwether/package.json') as Manifest;

/** As it stands in package.json. */
export function packageVersion(): string {
  return manifest.version;
}

/**
 * The level of ZooKeeper whose protocol is spoken, our own version, and when it was built. Tools
 * take it apart as ZooKeeper writes it, and fail where the date is missing. Of ZooKeeper's two
 * forms of a date this is that of 3.6: all tools read it, and the released go-zookeeper (1.0.4) and
 * Metricbeat no other.
 */
export const REPORTED_VERSION = `3.9.0-bellwether-${manifest.version}, built on ${builtOn()}`;

function builtOn(): string {
  const [year, month, day] = manifest.releaseDate.split('-');
  return `${month}/${day}/${year} 00:00 GMT`;
}
