import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { encodePreamble } from '@bellwether/cluster/internal';
import type { Coordinator } from '@bellwether/coordination';
import { beginInitialSnapshot, PRIVATE_DIRECTORY, RealFileSystem } from '@bellwether/storage';
import { copyOwner, followLinks } from '../user-paths.ts';
import { MovingError } from './moving-error.ts';
import type { Progress } from './progress.ts';

/** What nodes begin with in place of nothing. */
export interface InitialState {
  readonly coordinator: Coordinator;
  readonly clusterId: string;
  /** No command that it covers was ordered later than this. */
  readonly timeMs: number;
}

/** Terms begin at 1; the first leader's is the next. */
const TERM = 1;
/** Of a znode in a snapshot, besides its path and data. */
const RECORD_BYTES = 77;

/** File systems and storage appliances put these on an empty volume. */
const OF_EMPTY_VOLUME = /^(lost\+found|System Volume Information|\$RECYCLE\.BIN|\..*)$/;
const UNFINISHED = /^\.unfinished\.\d+\.tmp$/;

/** @throws MovingError unless the path is an empty directory, or does not exist */
export function checkIsFree(directory: string): void {
  if (!existsSync(directory)) return;
  if (!statSync(directory).isDirectory()) throw new MovingError(`${directory} is not a directory`);
  const name = readdirSync(directory).find((one) => !OF_EMPTY_VOLUME.test(one));
  if (name === undefined) return;
  throw new MovingError(
    `${directory} is not empty (it has ${name}): name a new or empty directory`,
  );
}

/** Where the files are until they are complete: inside a directory that exists, else beside it. */
export function unfinishedDirectory(directory: string): string {
  const target = followLinks(directory);
  const suffix = `.${process.pid}.tmp`;
  return existsSync(target) ? join(target, `.unfinished${suffix}`) : `${target}${suffix}`;
}

/**
 * Makes the data that every founder of a cluster can begin with, as a whole or not at all. An
 * existing directory, which may be a mount point, stays as it is, and its owner gets the files.
 *
 * @throws MovingError; the system's error
 */
export async function writeInitialDirectory(
  directory: string,
  state: InitialState,
  progress: Progress,
): Promise<void> {
  checkIsFree(directory);
  const target = followLinks(directory);
  const building = unfinishedDirectory(target);
  const isInside = dirname(building) === target;
  // A run that was killed leaves its files, and in a container every run has the same pid.
  const stale = isInside ? readdirSync(target).filter((name) => UNFINISHED.test(name)) : [];
  for (const path of [building, ...stale.map((name) => join(target, name))]) remove(path);
  mkdirSync(dirname(building), { recursive: true });
  mkdirSync(building, PRIVATE_DIRECTORY);
  try {
    await writeSnapshot(building, state, directory, progress);
    // Another run may have been quicker.
    checkIsFree(directory);
    if (existsSync(target)) moveFiles(building, target);
    else renameSync(building, target);
    new RealFileSystem().syncDirectory(dirname(building));
  } finally {
    remove(building);
  }
}

const remove = (path: string): void => rmSync(path, { recursive: true, force: true });

/** The snapshot goes last: it makes the directory a node's data. */
function moveFiles(from: string, to: string): void {
  const isSnapshot = (name: string): number => Number(name.startsWith('snapshot-'));
  for (const name of readdirSync(from).sort((a, b) => isSnapshot(a) - isSnapshot(b))) {
    // If this user may not give them away, they stay its own.
    copyOwner(to, join(from, name));
    renameSync(join(from, name), join(to, name));
    new RealFileSystem().syncDirectory(to);
  }
}

async function writeSnapshot(
  directory: string,
  { coordinator, clusterId, timeMs }: InitialState,
  name: string,
  progress: Progress,
): Promise<void> {
  const fileSystem = new RealFileSystem();
  const index = coordinator.lastAppliedIndex;
  const writer = beginInitialSnapshot({ fileSystem, directory, clusterId, index, term: TERM });
  writer.write(encodePreamble({ timeMs }));
  const bytes = coordinator.approximateDataSize + coordinator.znodeCount * RECORD_BYTES;
  progress.begin(`writing ${name}`, bytes);
  const chunks = coordinator.snapshot();
  for (let next = chunks.next(); next.done !== true; next = chunks.next()) {
    writer.write(next.value);
    progress.add(next.value.length);
  }
  await new Promise<void>((resolve, reject) => {
    writer.commit((error) => (error === undefined ? resolve() : reject(error)));
  });
}
