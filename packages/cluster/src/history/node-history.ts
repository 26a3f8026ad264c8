import { randomBytes } from 'node:crypto';
import type { DeferredRepair, FileSystem } from '@bellwether/storage';
import { readIdentity, writeIdentity } from '@bellwether/storage';
import type { ConsensusOptions } from '../consensus-options.ts';
import type { IdentityStore } from './cluster-identity.ts';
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
    newId,
  };
}

/** Whether damage that is found at a start is repaired from peers. A node that is alone has none. */
export function mayRepair({ selfRepair, members, start }: ConsensusOptions): boolean {
  return selfRepair !== false && (members.length > 1 || start === 'joins');
}

/** Those of the default group. */
export function historyOptionsOf(
  { start, firstElection = 'majority', emptyVoter }: ConsensusOptions,
  identity: IdentityStore,
  damage: DeferredRepair | undefined,
): HistoryOptions {
  const bootstrap = emptyVoter === 'starts' ? 'unchecked' : firstElection;
  return { bootstrap, isJoining: start === 'joins', identity, damage };
}
