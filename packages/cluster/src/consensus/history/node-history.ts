import { randomBytes } from 'node:crypto';
import type { DeferredRepair, FileSystem } from '@bellwether/storage';
import { readIdentity, writeIdentity } from '@bellwether/storage';
import type { ConsensusOptions } from '../../shared/consensus-options.ts';
import { isGeneratedId } from '../../shared/generated-id.ts';
import type { IdentityStore } from './cluster-identity.ts';
import { DiskFiles } from '../../shared/history/disk-files.ts';
import type { HistoryOptions } from './history.ts';

const ID_BYTES = 8;

const randomId = (): string => randomBytes(ID_BYTES).toString('hex');

export function identityStoreOf(
  fileSystem: FileSystem,
  directory: string,
  newId: () => string = randomId,
): IdentityStore {
  return {
    stored: readIdentity(fileSystem, directory),
    write: (identity) => writeIdentity(fileSystem, directory, identity),
    diskFiles: new DiskFiles(fileSystem, directory),
    newId,
  };
}

/** True if damage found at startup is repaired from peers. A single node has none. */
export function mayRepair({ selfRepair, members, start }: ConsensusOptions): boolean {
  return selfRepair !== false && (members.length > 1 || start === 'joins');
}

/** The options for the default group. */
export function historyOptionsOf(
  { start, emptyVoter, storage, members, clusterId }: ConsensusOptions,
  store: IdentityStore,
  damage: DeferredRepair | undefined,
): HistoryOptions {
  const bootstrap = emptyVoter === 'starts' ? 'unchecked' : 'all';
  const hasDisk = storage !== 'memory' && bootstrap !== 'unchecked';
  const identity = hasDisk ? store : { ...store, diskFiles: undefined };
  const mayHaveGrown = !isGeneratedId(clusterId) && members.some(({ port }) => port !== 0);
  return { bootstrap, isJoining: start === 'joins', mayHaveGrown, identity, damage };
}
