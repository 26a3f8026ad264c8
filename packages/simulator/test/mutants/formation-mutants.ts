import { type Mutant, patch } from './mutant.ts';

const FORMATION = 'cluster/src/service/formation';

/** Guesses of formation and of the members' leases. */
export const FORMATION_MUTANTS: readonly Mutant[] = [
  {
    name: 'no-probation',
    what: 'a new replica votes at once, although the old ones then depend on it',
    application: 'formation',
    nodes: 1,
    patches: [patch(`${FORMATION}/member-manager.ts`, '>= probationMs,', '>= 0 * probationMs,')],
    seedsMax: 60,
  },
  {
    name: 'stop-is-scale-down',
    what: 'a declared size sets no minimum of copies',
    application: 'formation',
    nodes: 3,
    patches: [
      patch(`${FORMATION}/copies.ts`, 'min(foundersOf(sizes),', 'min(1, foundersOf(sizes),'),
    ],
    seedsMax: 100,
  },
  {
    name: 'stop-drops-third-vote',
    what: 'one of three voters with disks gives up its vote when it stops',
    application: 'formation',
    nodes: 3,
    patches: [
      patch(`${FORMATION}/member-plan.ts`, '(rules.isDurable || !it.isLeaving)', '!it.isLeaving'),
    ],
    seedsMax: 300,
  },
  {
    name: 'refusal-allows-bootstrap',
    what: 'an address that refuses connections has no cluster',
    application: 'formation',
    nodes: 1,
    patches: [patch(`${FORMATION}/limits.ts`, 'refusedMs: 20_000', 'refusedMs: 0')],
    seedsMax: 60,
  },
  {
    name: 'refusal-proves-death',
    what: 'a survivor restarts the cluster because a voter refuses connections',
    application: 'formation',
    nodes: 2,
    patches: [
      patch(
        `${FORMATION}/survivors.ts`,
        "return outcome === 'vacant' ||",
        "return outcome === 'vacant' || outcome === 'refused' ||",
      ),
    ],
    seedsMax: 200,
  },
  {
    name: 'votes-ignore-hosts',
    what: 'one host gets a majority of the votes',
    application: 'formation',
    nodes: 4,
    patches: [
      patch(`${FORMATION}/member-plan.ts`, 'onHost(a) - onHost(b)', 'onHost(b) - onHost(a)'),
    ],
    seedsMax: 60,
  },
  {
    name: 'hold-without-lease',
    what: 'a holder relies on its session timeout, although the leader ends sessions early',
    application: 'replicas',
    nodes: 3,
    patches: [
      patch(
        'bellwether/src/app/embedded/embedded-backend.ts',
        '        lease,\n',
        '...(lease === this.#lease ? {} : { lease }),',
      ),
    ],
    seedsMax: 100,
  },
  {
    name: 'verdict-of-cut-off-node',
    what: 'a cut-off node ends sessions on its own evidence, and the entry counts in a later term',
    application: 'replicas',
    nodes: 3,
    patches: [
      patch(
        'cluster/src/consensus/leases/lease-grants.ts',
        'membership) <= 0.5',
        'membership) <= 0',
      ),
      patch(
        'bellwether/src/zookeeper/sessions/expiry-command.ts',
        'expiry.term === term',
        'expiry.term <= term',
      ),
      patch(
        'cluster/src/consensus/leases/lease-grants.ts',
        "role !== 'leader' ||",
        "role === 'follower' ||",
      ),
    ],
    seedsMax: 100,
  },
  {
    name: 'lease-expires-early',
    what: 'the voters wait for less than a lease lasts',
    application: 'replicas',
    nodes: 3,
    patches: [
      patch('cluster/src/shared/leases/lease-rules.ts', 'driftFactor: 1.07', 'driftFactor: 0.7'),
    ],
    seedsMax: 150,
  },
  {
    name: 'tokens-stay-after-split',
    what: 'the cluster that remains after a split keeps its own, lower tokens',
    application: 'replicas',
    nodes: 1,
    patches: [patch(`${FORMATION}/split-watch.ts`, 'node.tokens.raiseAbove(this.#floor);', '')],
    seedsMax: 150,
  },
];
