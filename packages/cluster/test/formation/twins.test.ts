import { expect, it } from 'vitest';
import type { Announcement } from '../../src/service/formation/announcement.ts';
import type { ManagedNode } from '../../src/service/formation/environment.ts';
import { Formation } from '../../src/service/formation/formation.ts';

const cluster = { id: 'c', replaces: [] };
const [LEADER, ORIGINAL] = [1, 2].map((id) => ({ id, host: `10.0.0.${id}`, port: 7400 }));

function announcementOf(member: typeof LEADER): Announcement {
  const flags = { isRunning: true, isLeaving: false, isClosing: false };
  const view = { cluster, leader: LEADER, peers: [LEADER!, ORIGINAL!] };
  return { ...member!, ...view, ...flags, name: 'app', appliedIndex: 1 };
}

/** Starts node 2 at another address. It hears of the leader before it has probed anyone. */
function errorsAtNewAddress(running: readonly (typeof LEADER)[]): ReadonlySet<string> {
  const errors = new Set<string>();
  const membership = { voters: [1, 2], votersOutgoing: [] };
  const status = { leadership: { leaderId: 0 }, raft: { id: 2, membership }, peers: [] };
  const node = { status, tokens: { highest: 0 }, setAddresses: () => undefined };
  const address = { host: '10.0.0.3', port: 7400 };
  let nowMs = 0;
  const formation = new Formation(
    { name: 'app', address, isDynamic: false, expectedReplicas: 3, maxVoters: 3, isDurable: true },
    {
      nowMs: () => nowMs,
      newNodeId: () => expect.unreachable(),
      newClusterId: () => expect.unreachable(),
      lookUp: () => undefined,
      probe({ host }, _request, onDone) {
        const member = running.find((it) => it?.host === host);
        onDone(member === undefined ? 'silent' : announcementOf(member));
      },
      startNode: (_plan, onDone) => onDone(node as unknown as ManagedNode),
      stopNode: () => expect.unreachable(),
      onEvent: () => undefined,
      onError: ({ message }) => errors.add(message),
    },
    { id: 2, cluster, start: 'joins' },
  );
  formation.onProbe(announcementOf(LEADER));
  for (; nowMs < 1_000; nowMs += 50) formation.tick();
  return errors;
}

it('a replica on a copied directory finds the original, although it knows the leader', () => {
  expect([...errorsAtNewAddress([LEADER, ORIGINAL])]).toEqual([
    expect.stringContaining('the replica at 10.0.0.2:7400 is node 2 too'),
  ]);
});

it('a replica that has moved is not taken for a copy', () => {
  expect([...errorsAtNewAddress([LEADER])]).toEqual([]);
});
