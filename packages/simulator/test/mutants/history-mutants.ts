import { type Mutant, type Patch, patch } from './mutant.ts';

const HISTORY = 'cluster/src/consensus/history';

const inDisasters = (name: string, what: string, seedsMax: number, change: Patch): Mutant => ({
  name,
  what,
  patches: [change],
  seedsMax,
  application: 'disasters',
});

/** Bugs in the cluster's identity, and in the return of a node that has lost its disk. */
export const HISTORY_MUTANTS: readonly Mutant[] = [
  inDisasters(
    'votes-after-wipe',
    'a node with an empty disk votes and acknowledges at once',
    30,
    patch(
      `${HISTORY}/history.ts`,
      "if (given === 'unchecked') return;",
      "if (given === 'unchecked' || given.length > 0) return;",
    ),
  ),
  inDisasters(
    'ignores-identity',
    'nodes with different identities accept each other',
    30,
    patch(
      `${HISTORY}/claims.ts`,
      'return own.identity?.id !== other.identity?.id;',
      'return false;',
    ),
  ),
  inDisasters(
    'votes-below-floor',
    'a node in repair votes for a log that may lack what it has acknowledged',
    400,
    patch(
      'raft/src/amnesia.ts',
      'if (committedElsewhere.some(lacks)) return true;',
      'if (committedElsewhere.length >= 0) return false;',
    ),
  ),
  inDisasters(
    'lost-quorum-repaired',
    'a majority of empty nodes copies from the one that is left',
    100,
    patch(
      `${HISTORY}/promise-bounds.ts`,
      'lost.length > voters.length / 2',
      'lost.length > voters.length',
    ),
  ),
  inDisasters(
    'repair-ends-early',
    'a node counts as repaired before it has copied anything',
    30,
    patch('raft/src/amnesia.ts', 'state.log.reaches(floor) ? undefined : { floor };', 'undefined;'),
  ),
];
