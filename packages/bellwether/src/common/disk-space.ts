import { statfsSync, type StatsFs } from 'node:fs';

export interface DiskSpace {
  readonly freeBytes: number;
  readonly totalBytes: number;
}

export const spaceIn = ({ bsize, bavail, blocks }: StatsFs): DiskSpace => ({
  freeBytes: bavail * bsize,
  totalBytes: blocks * bsize,
});

/** Space on the directory's file system; undefined if it cannot be determined. */
function diskSpaceOf(directory: string): DiskSpace | undefined {
  try {
    return spaceIn(statfsSync(directory));
  } catch {
    return undefined;
  }
}

/** Space on a node's disks: `data`, and `log` if the log has its own directory. */
export function disksOf(settings: { dataDir: string; dataLogDir?: string | undefined }) {
  const { dataDir, dataLogDir } = settings;
  return { data: diskSpaceOf(dataDir), log: dataLogDir ? diskSpaceOf(dataLogDir) : undefined };
}
