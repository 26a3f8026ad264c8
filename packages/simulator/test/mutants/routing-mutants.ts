import { type Mutant, type Patch, patch } from './mutant.ts';

const ROUTING = 'cluster/src/consensus/routing';

const withCutLinks = (name: string, what: string, seedsMax: number, change: Patch): Mutant => ({
  name,
  what,
  patches: [change],
  seedsMax,
  application: 'links',
  faults: ['clog', 'bridge', 'oneWay', 'reset', 'transfer'],
});

/** Bugs in relaying. */
export const ROUTING_MUTANTS: readonly Mutant[] = [
  withCutLinks(
    'one-relay-only',
    'a path has at most one relay',
    300,
    patch(`${ROUTING}/limits.ts`, 'relaysMax: 7,', 'relaysMax: 1,'),
  ),
  withCutLinks(
    'snapshot-not-relayed',
    'a snapshot takes the direct link even if that is cut',
    60,
    patch(
      `${ROUTING}/routed-transport.ts`,
      'if (circuit === undefined) return this.direct.streamSnapshot(',
      'if (circuit?.end.epoch !== 0) return this.direct.streamSnapshot(',
    ),
  ),
  withCutLinks(
    'reroute-unannounced',
    'what was lost with the old route is not sent again',
    30,
    patch(`${ROUTING}/peer-route.ts`, 'return handler.onRerouted?.(this.id);', 'return;'),
  ),
  withCutLinks(
    'groups-not-listed-again',
    'after a change of route, a node does not repeat which groups it leads',
    300,
    patch(
      'cluster/src/consensus/groups/group-router.ts',
      "for (const group of groups.values()) group.transport.introduceTo(peer);\n    peer.notify({ kind: 'listEnd' });",
      '',
    ),
  ),
];
