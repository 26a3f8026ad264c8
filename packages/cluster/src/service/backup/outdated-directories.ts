import type { LogIndex, NodeId } from '@bellwether/raft';
import { readIdentity, RealFileSystem } from '@bellwether/storage';
import { DiskFiles } from '../../shared/history/disk-files.ts';
import { outdatedBy } from '../../shared/history/disk-marks.ts';

interface Directory {
  readonly directory: string;
  readonly nodeId: NodeId | undefined;
  /** The end of the default group's log. */
  readonly lastIndex: LogIndex;
}

const UNNAMED = { id: '', generation: 0, starts: 0, runs: [] };

/** The directories that are not their node's latest, as far as any of them knows. */
export function outdatedDirectories(all: readonly Directory[]): readonly string[] {
  const fileSystem = new RealFileSystem();
  const known = all.flatMap(({ directory }) => {
    const { history, marks } = new DiskFiles(fileSystem, directory).readPeers();
    return history === readIdentity(fileSystem, directory)?.id ? marks : [];
  });
  return all.flatMap(({ directory, nodeId, lastIndex }) => {
    const own = new DiskFiles(fileSystem, directory).readOwn();
    const isProven = known.some(
      ([node, mark]) =>
        node === nodeId && outdatedBy(mark, own ?? UNNAMED, lastIndex) !== undefined,
    );
    return isProven || own?.outdated !== undefined ? directory : [];
  });
}
