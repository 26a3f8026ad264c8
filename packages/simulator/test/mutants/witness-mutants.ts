import { type Mutant, patch } from './mutant.ts';

const TAKEOVERS = 'cluster/src/consensus/witness/takeovers.ts';
const NODE = 'cluster/src/consensus/witness/node-witness.ts';
const KEEPER = 'cluster/src/service/witness/record-keeper.ts';
const FORMATION = 'cluster/src/service/formation';
const FENCE = `${FORMATION}/witness/cluster-fence.ts`;
const FOUNDING = `${FORMATION}/witness/founding.ts`;

const FIXED = { application: 'witness', nodes: 2 } as const;
const FORMED = { application: 'witness-formation', nodes: 2 } as const;
const REPLICAS = { application: 'witness-replicas', nodes: 2 } as const;

/** The rules of takeovers, and of starting a cluster with a witness. */
export const WITNESS_MUTANTS: readonly Mutant[] = [
  {
    name: 'partners-claim-ignored',
    what: 'a node takes over although its partner has claimed before it',
    ...FIXED,
    patches: [patch(TAKEOVERS, '?? claims.floor) > epoch', '?? claims.floor) > epoch + 99')],
    seedsMax: 30,
  },
  {
    name: 'uncommitted-stamp-trusted',
    what: 'a stamp that the partner may not have counts as cancelling its claim',
    ...FIXED,
    faults: ['transfer'],
    patches: [
      patch(
        TAKEOVERS,
        'isJoint ? core.membershipAt(core.commitIndex)',
        'isJoint ? core.membership',
      ),
    ],
    seedsMax: 600,
  },
  {
    name: 'cancelled-claim-reused',
    what: 'a node takes over with a claim that its stamp already covers',
    ...FIXED,
    patches: [patch(TAKEOVERS, 'if (epoch > stampOf(', 'if (epoch > 0 && epoch >= stampOf(')],
    seedsMax: 30,
  },
  {
    name: 'new-record-trusted',
    what: 'a stamp counts for a record with another ID',
    ...FIXED,
    patches: [
      patch(TAKEOVERS, 'committed?.id === id && stampOf(membership)?.id === id', 'committed && id'),
    ],
    seedsMax: 300,
  },
  {
    name: 'lost-reply-is-success',
    what: 'a write without an answer counts as done',
    ...FIXED,
    patches: [
      patch(
        'cluster/src/service/witness/record-client.ts',
        "if (typeof result === 'object') return this.#fail('write', result);",
        '',
      ),
    ],
    seedsMax: 300,
  },
  {
    name: 'restored-record-unnoticed',
    what: 'a node claims in a record whose epoch has fallen',
    ...FIXED,
    faults: ['kill'],
    patches: [patch(KEEPER, 'it.epoch > record.claims.epoch', 'it.epoch < 0')],
    seedsMax: 600,
  },
  {
    name: 'copy-from-stale-partner',
    what: 'a voter with an empty disk copies from a partner that it may have dropped',
    ...FIXED,
    faults: ['wipedDisk'],
    patches: [
      patch(
        'cluster/src/consensus/history/promise-bounds.ts',
        'it.length === 2 &&',
        'it.length === 0 &&',
      ),
    ],
    seedsMax: 400,
  },
  {
    name: 'unopened-groups-ignored',
    what: 'a node that has not opened its groups claims before the one that has them',
    application: 'witness-groups',
    nodes: 2,
    patches: [
      patch('cluster/src/consensus/witness/precedence.ts', '!groups.has(id) &&', 'id < 0 &&'),
    ],
    seedsMax: 40,
  },
  {
    name: 'groups-sleep-through-loss',
    what: 'an idle group does not notice that it has lost its partner',
    application: 'witness-groups',
    nodes: 2,
    patches: [
      patch(
        TAKEOVERS,
        'const { core, witness } = this.#owner;\n    if (core.state.isBarred',
        "const { core, witness } = this.#owner;\n    if (this.#kind === 'named') return false;\n    if (core.state.isBarred",
      ),
    ],
    seedsMax: 30,
  },
  {
    name: 'dead-connection-awaited',
    what: 'a claim waits for a request that will never be answered',
    ...FORMED,
    plan: { start: 'calm', steps: ['dead-connection'] },
    patches: [patch(KEEPER, 'client.hurry();', 'true;')],
    seedsMax: 40,
  },
  {
    name: 'old-disk-leads-at-once',
    what: 'a restarted node leads before the witness has answered',
    ...FORMED,
    plan: { start: 'calm', steps: ['old-disks'], settings: { isDurable: true } },
    patches: [patch(NODE, 'if (this.view?.problem === undefined) return true;', '')],
    seedsMax: 40,
  },
  {
    name: 'only-voter-unchecked',
    what: 'an only voter restarts and leads, although it hears neither the witness nor its partner',
    ...FORMED,
    plan: { start: 'calm', steps: ['old-survivor'], settings: { isDurable: true } },
    patches: [patch(NODE, 'others.length > 0 &&', 'others.length > 9 &&')],
    seedsMax: 40,
  },
  {
    name: 'min-copies-ignored',
    what: 'one of two voters continues although two copies are required',
    ...FORMED,
    plan: { start: 'calm', steps: ['two-copies'], settings: { minCopies: 2 } },
    patches: [
      patch(
        `${FORMATION}/witness/formation-witness.ts`,
        'minCopiesOf(settings) === 1',
        'minCopiesOf(settings) >= 1',
      ),
    ],
    seedsMax: 40,
  },
  {
    name: 'lease-with-one-of-two',
    what: 'one of two voters keeps its lease without the other',
    ...REPLICAS,
    plan: { start: 'calm', steps: ['cut-link'] },
    patches: [
      patch(
        'cluster/src/consensus/leases/lease-holder.ts',
        'pairs.flat().every(',
        'pairs.length > 0 || pairs.flat().every(',
      ),
    ],
    seedsMax: 40,
  },
  {
    name: 'no-fence',
    what: 'a cluster without disks leads after its lease',
    ...FORMED,
    plan: { start: 'calm', steps: ['zombie-cluster'] },
    patches: [
      patch(KEEPER, '(fence?.leadUntilMs ?? Infinity)', '(fence?.leadUntilMs ?? Infinity) + 1e9'),
    ],
    seedsMax: 40,
  },
  {
    name: 'fence-ignores-rivals',
    what: 'a cluster extends its lease although a former member does not answer',
    ...FORMED,
    plan: { start: 'calm', steps: ['stranded-majority'] },
    patches: [patch(FENCE, '...agesMs);', '...agesMs.slice(0, 0));')],
    seedsMax: 40,
  },
  {
    name: 'fence-forgets-unlisted',
    what: 'a former member stops counting for good when one DNS answer omits it',
    ...FORMED,
    plan: { start: 'calm', steps: ['stranded-majority'] },
    patches: [patch(FENCE, 'UNLISTED_MS = 60_000', 'UNLISTED_MS = 0')],
    seedsMax: 100,
  },
  {
    name: 'fence-ignores-discovery',
    what: 'a cluster extends its lease although discovery does not list it',
    ...FORMED,
    plan: { start: 'calm', steps: ['zombie-cluster'] },
    patches: [patch(FENCE, 'Math.max(tableMs - table.ownListedMs,', 'Math.max(0,')],
    seedsMax: 40,
  },
  {
    name: 'restart-without-fence',
    what: 'a cluster that was restarted during an outage of the witness needs no lease',
    ...FORMED,
    plan: { start: 'calm', steps: ['zombie-cluster'] },
    patches: [patch(FENCE, 'replaces.length > 0', 'replaces.length < 0')],
    seedsMax: 40,
  },
  {
    name: 'worker-ignores-neighbours',
    what: 'a worker that cannot hear its own host expects the cluster to stop for it',
    ...FORMED,
    nodes: 6,
    plan: {
      start: 'calm',
      steps: ['stranded-majority'],
      settings: {
        layout: 'workers',
        hosts: 3,
        isDynamic: false,
        countsHosts: true,
        expectedReplicas: 3,
      },
    },
    patches: [patch(FOUNDING, '||= isNeighbour &&', '&&= isNeighbour &&')],
    seedsMax: 40,
  },
  {
    name: 'no-wait',
    what: 'a replica replaces a cluster before its lease has ended',
    ...FORMED,
    plan: { start: 'calm', steps: ['stranded-majority'] },
    patches: [patch(FOUNDING, 'this.#quietMs < this.#waitMs +', 'this.#quietMs <')],
    seedsMax: 40,
  },
  {
    name: 'no-wait-for-holds',
    what: 'a replica waits for the lease of a cluster, but not for its sessions',
    ...REPLICAS,
    // An only voter's holds last as long as its session. A short one ends while newcomers take turns.
    nodes: 1,
    plan: { start: 'calm', steps: ['zombie-cluster'], settings: { sessionTimeoutMs: 15_000 } },
    patches: [
      patch(`${FORMATION}/witness/formation-witness.ts`, 'CLOSE_MS_MAX + heldMs', '0 * heldMs'),
    ],
    seedsMax: 100,
  },
  {
    name: 'silent-address-ignored',
    what: 'a new replica replaces a cluster that only lacks its witness',
    ...FORMED,
    plan: { start: 'calm', steps: ['hidden-cluster'] },
    patches: [patch(FOUNDING, 'else if (isListed) this', 'else if (isListed && hasRefused) this')],
    seedsMax: 40,
  },
  {
    name: 'disks-replaced',
    what: 'an empty replica replaces a silent cluster that has disks',
    ...FORMED,
    plan: { start: 'calm', steps: ['hidden-cluster'], settings: { isDurable: true } },
    patches: [
      patch(
        FOUNDING,
        'record.isDurable && record.index > 0',
        'record.isDurable && record.index < 0',
      ),
    ],
    seedsMax: 40,
  },
  {
    name: 'founder-serves-at-once',
    what: 'a cluster serves before the record says that it may',
    ...FORMED,
    plan: { start: 'interrupted', steps: [], settings: { isDurable: true } },
    patches: [
      patch(
        `${FORMATION}/formation.ts`,
        'this.#witness?.isEstablished !== true',
        'this.#witness === undefined',
      ),
    ],
    seedsMax: 200,
  },
  {
    name: 'restarted-founder-serves',
    what: 'a founder with a disk forgets that its cluster is provisional',
    ...FORMED,
    plan: { start: 'interrupted', steps: [], settings: { isDurable: true } },
    patches: [
      patch(
        `${FORMATION}/formation.ts`,
        "(record.start === 'founds' && this.#settings.isDurable)",
        'false',
      ),
    ],
    seedsMax: 200,
  },
  {
    name: 'no-token-floor',
    what: "a new cluster's tokens depend on its clock alone",
    ...REPLICAS,
    plan: { start: 'calm', steps: ['lost-cluster'] },
    patches: [
      patch(`${FORMATION}/formation.ts`, 'tokenFloor: charter.predecessor?.token', 'tokenFloor: 0'),
    ],
    seedsMax: 40,
  },
  {
    name: 'foreign-record-replaced',
    what: "a leader overwrites another application's record",
    ...FORMED,
    plan: { start: 'calm', steps: ['foreign-record'] },
    patches: [
      patch(
        KEEPER,
        "{ kind: 'unusable', fault: foreignText",
        "{ kind: 'vacant', fault: foreignText",
      ),
    ],
    seedsMax: 40,
  },
];
