import { existsSync, readdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { ServerConfig } from '../server-config.ts';

/**
 * An import or a takeover continues in a later epoch. A new cluster's zxids stay far below this.
 */
const IMPORTED_ZXID_MIN = 2 ** 32;

/**
 * Finds a directory with ZooKeeper's files beside this node's own, if the state was not imported,
 * or ZooKeeper has written since. The operator probably expects those znodes to be served.
 */
export function unimportedData(
  {
    dataDir,
    dataLogDir = dataDir,
    groupName,
  }: Pick<ServerConfig, 'dataDir' | 'dataLogDir' | 'groupName'>,
  zxid: number,
): string | undefined {
  if (groupName !== undefined) return undefined;
  const directories = [dataDir, dataLogDir]
    .flatMap(withZooCfgDirectory)
    .map((directory) => join(directory, 'version-2'));
  return directories.find((it) =>
    zxid < IMPORTED_ZXID_MIN ? hasZooKeeperFiles(it) : hasLogAfter(it, zxid),
  );
}

/** ZooKeeper names a log after its first zxid. */
function hasLogAfter(directory: string, zxid: number): boolean {
  try {
    const names = readdirSync(directory).filter((name) => /^log\.[\da-f]+$/.test(name));
    return names.some((name) => Number.parseInt(name.slice('log.'.length), 16) > zxid);
  } catch {
    return false;
  }
}

/** With a zoo.cfg, a node has a subdirectory of the directory that the file names. */
const withZooCfgDirectory = (directory: string): readonly string[] =>
  basename(directory) === 'bellwether' ? [dirname(directory), directory] : [directory];

function hasZooKeeperFiles(directory: string): boolean {
  try {
    return readdirSync(directory).some((name) => /^(snapshot|log)\./.test(name));
  } catch (error) {
    // It may belong to ZooKeeper's user. An unreadable parent gives the same error.
    return (error as NodeJS.ErrnoException).code === 'EACCES' && existsSync(directory);
  }
}
