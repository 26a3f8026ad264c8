import {
  checkIsEmpty,
  isClusterError,
  writeInitialDirectories,
} from '@bellwether/cluster/internal';
import type { Coordinator } from '@bellwether/coordination';
import { DataError } from '../../common/data-error.ts';
import type { Progress } from '../../common/progress.ts';

/** The one tree with which the nodes of a new cluster begin. */
export interface InitialState {
  readonly coordinator: Coordinator;
  readonly clusterId: string;
  readonly origin: 'import' | 'restore';
  /** No command that it covers was ordered later than this. */
  readonly timeMs: number;
}

/** Terms begin at 1; the first leader's is the next. */
const TERM = 1;
/** Of a znode in a snapshot, besides its path and data. */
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
 * Makes the data that every founder of a cluster can begin with, as a whole or not at all.
 *
 * @throws DataError; the system's error
 */
export async function writeInitialDirectory(
  directory: string,
  { coordinator, clusterId, origin, timeMs }: InitialState,
  progress: Progress,
): Promise<void> {
  checkIsFree(directory);
  const bytes = coordinator.approximateDataSize + coordinator.znodeCount * RECORD_BYTES;
  progress.begin(`writing ${directory}`, bytes);
  function* chunks(): Generator<Uint8Array> {
    const snapshot = coordinator.snapshot();
    for (let next = snapshot.next(); next.done !== true; next = snapshot.next()) {
      yield next.value;
      progress.add(next.value.length);
    }
  }
  const index = coordinator.lastAppliedIndex;
  const tree = { index, term: TERM, timeMs, chunks: chunks(), digest: coordinator.digest() };
  const cluster = { clusterId, origin, groups: [tree] };
  // Another run may have been quicker.
  await writeInitialDirectories([directory], cluster, () => checkIsFree(directory));
}
