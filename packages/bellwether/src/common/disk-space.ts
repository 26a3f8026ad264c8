import { statfsSync, type StatsFs } from 'node:fs';

export interface DiskSpace {
  readonly freeBytes: number;
  readonly totalBytes: number;
}

export const spaceIn = ({ bsize, bavail, blocks }: StatsFs): DiskSpace => ({
  freeBytes: bavail * bsize,
  totalBytes: blocks * bsize,
});

/** Of the file system that holds the directory; undefined if the system does not say. */
export function diskSpaceOf(directory: string): DiskSpace | undefined {
  try {
    return spaceIn(statfsSync(directory));
  } catch {
    return undefined;
  }
}

/** The disks of a node: `data`, and `log` where the log has a directory of its own. */
export function disksOf(settings: { dataDir: string; dataLogDir?: string | undefined }) {
  const { dataDir, dataLogDir } = settings;
  return { data: diskSpaceOf(dataDir), log: dataLogDir ? diskSpaceOf(dataLogDir) : undefined };
}
