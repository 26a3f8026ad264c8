import { type Mutant, patch } from './mutant.ts';

const FILE = 'raft/src/follower-commit.ts';

/** Bugs of followers that commit locally. */
export const FOLLOWER_COMMIT_MUTANTS: readonly Mutant[] = [
  {
    name: 'follower-commits-unflushed',
    what: 'a follower commits what only the leader has flushed',
    patches: [patch(FILE, 'matchedIndex, log.persistedIndex));', 'matchedIndex));')],
    seedsMax: 60,
  },
  {
    name: 'two-of-five-commit',
    what: 'the leader and one follower count as a majority of five',
    patches: [patch(FILE, 'const VOTERS_MAX = 3;', 'const VOTERS_MAX = 5;')],
    seedsMax: 60,
  },
  {
    name: 'learner-commits',
    what: 'the leader and a learner count as a majority',
    patches: [patch(FILE, ' && voters.includes(peer.nodeId)', '')],
    seedsMax: 200,
  },
  {
    name: 'flush-of-earlier-leader',
    what: "one leader's flush notice counts for the next leader",
    patches: [patch('raft/src/roles.ts', '  state.leaderFlushedIndex = 0;\n', '')],
    seedsMax: 200,
  },
  {
    name: 'read-behind-follower',
    what: 'a read index leaves out what only a follower has committed so far',
    patches: [
      patch(
        'raft/src/read-index.ts',
        'return Math.max(state.log.commitIndex, state.leaderFlushedIndex);',
        'return state.log.commitIndex;',
      ),
    ],
    seedsMax: 200,
  },
];
