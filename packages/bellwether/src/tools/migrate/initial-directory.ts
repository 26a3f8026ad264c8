import {
  checkIsEmpty,
  type InitialGroup,
  isClusterError,
  writeInitialDirectories,
} from '@bellwether/cluster/internal';
import type { Coordinator } from '@bellwether/coordination';
import { DataError } from '../../common/data-error.ts';
import type { Progress } from '../../common/progress.ts';

/** The initial tree of a new cluster. */
export interface InitialState {
  readonly coordinator: Coordinator;
  readonly clusterId: string;
  readonly origin: 'import' | 'restore';
  /** An upper bound on the timestamps of its commands. */
  readonly timeMs: number;
}

export interface InitialTree extends InitialGroup {
  readonly chunks: Generator<Uint8Array>;
  readonly digest: string;
}

/** Terms begin at 1; the first leader gets the next one. */
const TERM = 1;
/** The size of a znode in a snapshot, excluding its path and data. */
const RECORD_BYTES = 77;

/** @throws DataError unless the path is an empty directory, or does not exist */
export function checkIsFree(directory: string): void {
  try {
    checkIsEmpty(directory);
  } catch (error) {
    throw isClusterError(error) ? new DataError(error.message) : error;
  }
}

/**
 * Atomically creates a data directory from which every initial member can start.
 *
 * @throws DataError; the system's error
 */
export async function writeInitialDirectory(
  directory: string,
  { coordinator, clusterId, origin, timeMs }: InitialState,
  progress: Progress,
): Promise<void> {
  checkIsFree(directory);
  const cluster = { clusterId, origin, groups: [initialTree({ coordinator, timeMs }, progress)] };
  // Check again before the rename: a concurrent run may have finished first.
  await writeInitialDirectories([directory], cluster, () => checkIsFree(directory));
}

/** The first snapshot of a group with this tree. */
export function initialTree(
  { coordinator, timeMs }: Pick<InitialState, 'coordinator' | 'timeMs'>,
  progress: Progress,
): InitialTree {
  function* chunks(): Generator<Uint8Array> {
    const bytes = coordinator.approximateDataSize + coordinator.znodeCount * RECORD_BYTES;
    progress.begin('writing the snapshot', bytes);
    const snapshot = coordinator.snapshot();
    for (let next = snapshot.next(); next.done !== true; next = snapshot.next()) {
      yield next.value;
      progress.add(next.value.length);
    }
  }
  const index = coordinator.lastAppliedIndex;
  return { index, term: TERM, timeMs, chunks: chunks(), digest: coordinator.digest() };
}
