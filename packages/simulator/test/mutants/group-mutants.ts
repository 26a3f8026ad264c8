import { type Mutant, type Patch, patch } from './mutant.ts';

const HOST = 'cluster/src/consensus/groups';
const LOG = 'storage/src/journal';

const ofGroups = (name: string, what: string, seedsMax: number, change: Patch): Mutant => ({
  name,
  what,
  patches: [change],
  seedsMax,
  application: 'groups',
});

/** Bugs in what groups share: the log, the connections and failure detection. */
export const GROUP_MUTANTS: readonly Mutant[] = [
  ofGroups(
    'group-flush-early',
    'groups hear of the shared flush before it is done',
    100,
    patch(
      `${LOG}/shared-log.ts`,
      'this.#journal.writeHardStates();',
      'this.#journal.writeHardStates(); for (const log of waiting.splice(0)) log.onFlushed(undefined);',
    ),
  ),
  ofGroups(
    'shared-checkpoint-without-vote',
    "the shared log's checkpoint forgets the votes",
    100,
    patch(`${LOG}/checkpoint.ts`, '[group, term, vote, commit,', '[group, term, vote * 0, commit,'),
  ),
  ofGroups(
    'compaction-drops-needed',
    'the shared log drops records that a group still needs',
    100,
    patch(
      `${LOG}/compaction.ts`,
      'Math.min(unneeded, position - 1)',
      'Math.max(unneeded, position)',
    ),
  ),
  ofGroups(
    'resting-group-not-woken',
    'quiescent groups are not told that a node has fallen silent',
    30,
    patch(`${HOST}/group-host.ts`, 'own)) hasChanged = true;', 'own)) hasChanged ||= false;'),
  ),
  ofGroups(
    'resignation-untold',
    'a node keeps claiming a group that it has stopped leading',
    100,
    patch(
      `${HOST}/group-transport.ts`,
      'const ledTerm = this.#ledTerm();',
      'const ledTerm = this.#ledTerm() || (this.#announcedTerm ?? 0);',
    ),
  ),
  ofGroups(
    'group-lease-not-promised',
    'a follower grants a lease, but votes as soon as it suspects the leader',
    100,
    patch('raft/src/demand-lease.ts', '  state.startPromise();\n', ''),
  ),
  ofGroups(
    'group-lease-never-ends',
    'a lease outlasts the promises that it rests on',
    100,
    patch(
      'raft/src/demand-lease.ts',
      'askedMs + leases.promiseMs * DEMAND_LEASE_FRACTION',
      'askedMs + leases.promiseMs * 100',
    ),
  ),
  ofGroups(
    'group-lease-without-promise',
    'a leader takes any heartbeat response for a promise, as from an older release',
    200,
    patch(
      'raft/src/handlers/heartbeat-response.ts',
      'message.leaseEndMs ?? -Infinity',
      'message.leaseEndMs ?? state.leaseAskedMs + (state.config.demandLeases?.promiseMs ?? 0) / 2',
    ),
  ),
  ofGroups(
    'group-never-rests',
    'a group stays awake for a follower that is gone',
    30,
    patch(
      `${HOST}/hosted-group.ts`,
      'isBehind && this.transport.isConnected(nodeId)',
      'isBehind && nodeId > 0',
    ),
  ),
];

const RECONCILER = 'cluster/src/service/groups/group-reconciler.ts';

const ofCatalogue = (...parts: Parameters<typeof ofGroups>): Mutant => ({
  ...ofGroups(...parts),
  application: 'catalogue',
});

/** Bugs in how a node acts on the catalogue. */
export const CATALOGUE_MUTANTS: readonly Mutant[] = [
  ofCatalogue(
    'catalogue-founded-by-newcomer',
    'the nodes that a group moves to bootstrap it again',
    40,
    patch(
      RECONCILER,
      "members,\n      start: isInitialMember ? 'founds' : 'joins',",
      "members: isInitialMember ? members : members.slice(0, 1).map((it) => ({ ...it, id: nodeId })),\n      start: 'founds',",
    ),
  ),
  ofCatalogue(
    'catalogue-never-erases',
    'the data of a removed group stays until the next start',
    40,
    patch(RECONCILER, 'this.#closing.delete(id);', 'this.#closing.add(id);'),
  ),
];
