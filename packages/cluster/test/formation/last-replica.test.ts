import { expect, it } from 'vitest';
import type { Member } from '../../src/index.ts';
import type { ManagedNode } from '../../src/service/formation/environment.ts';
import { Formation } from '../../src/service/formation/formation.ts';
import { FORMATION_LIMITS } from '../../src/service/formation/limits.ts';
import { memberOf } from '../../src/shared/membership/initial-membership.ts';

const cluster = { id: 'c', replaces: [] };
const placeOf = (id: number) => ({ id, host: `10.0.0.${id}`, port: 7400 });

function statusOf(members: readonly Member[], version: number) {
  const idsOf = (role: string) => members.filter((it) => it.role === role).map(({ id }) => id);
  const membership = { voters: idsOf('voter'), votersOutgoing: [], learners: idsOf('learner') };
  return {
    isMember: true,
    leadership: { leaderId: 1, role: 'leader', term: 1, isServing: true },
    raft: { id: 1, role: 'leader', membership, lastIndex: version, commitIndex: version },
    members: { version, members, leaving: [] },
    peers: [{ nodeId: 2, connected: true }],
    vitals: { loopDelayMs: 0 },
  };
}

/** The leader of two replicas without disks. Its status changes only on `report`. */
function leader() {
  let members: readonly Member[] = [1, 2].map((id) => memberOf({ ...placeOf(id), port: 7401 }));
  let nowMs = 0;
  const warnings: string[] = [];
  const node = {
    status: statusOf(members, 1),
    tokens: { highest: 0 },
    setAddresses: () => undefined,
    changeMembers: (change: { members: readonly Member[] }) => (members = change.members),
  };
  const settings = { isDynamic: false, expectedReplicas: 2, probationMs: 0, isDurable: false };
  const formation = new Formation(
    { name: 'app', address: placeOf(1), maxVoters: 3, ...settings },
    {
      nowMs: () => nowMs,
      newNodeId: () => expect.unreachable(),
      newClusterId: () => expect.unreachable(),
      lookUp: () => undefined,
      probe: () => undefined,
      startNode: (_plan, onDone) => onDone(node as unknown as ManagedNode),
      stopNode: () => expect.unreachable(),
      onEvent: (text) => void (text.includes('the last replica') && warnings.push(text)),
      onError: () => expect.unreachable(),
    },
    { id: 1, cluster, start: 'joins' },
  );
  const flags = { isRunning: true, isLeaving: true, isClosing: false };
  const farewell = { ...placeOf(2), ...flags, cluster, name: 'app', peers: [], appliedIndex: 1 };
  return {
    formation,
    warnings,
    stopPeer: () => formation.onProbe(farewell),
    report: () => (node.status = statusOf(members, 2)),
    run(durationMs: number): void {
      for (const endMs = nowMs + durationMs; nowMs < endMs; nowMs += 50) formation.tick();
    },
  };
}

it("the last replica waits for a successor, although its status is older than its peer's stop", () => {
  const { formation, warnings, stopPeer, report, run } = leader();
  stopPeer();
  run(50);
  formation.leave();
  run(150);
  report();
  run(FORMATION_LIMITS.successorMs - 500);
  expect([formation.hasLeft, warnings.length]).toEqual([false, 1]);
  run(500);
  expect(formation.hasLeft).toBe(true);
});

it('replicas that are stopped together wait for no successor', () => {
  const { formation, warnings, stopPeer, run } = leader();
  run(50);
  formation.leave();
  stopPeer();
  run(50);
  expect([formation.hasLeft, warnings]).toEqual([true, []]);
});
