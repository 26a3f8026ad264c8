import { expect, it } from 'vitest';
import type { Announcement } from '../../src/service/formation/announcement.ts';
import { MemberManager } from '../../src/service/formation/member-manager.ts';
import { PeerTable } from '../../src/service/formation/peer-table.ts';
import { Uptimes } from '../../src/service/formation/uptimes.ts';
import type { Member, NodeStatus } from '../../src/index.ts';
import { memberOf } from '../../src/shared/membership/initial-membership.ts';

function announcement(id: number): Announcement {
  const flags = { isRunning: true, isLeaving: false, isClosing: false };
  const place = { id, host: `10.0.0.${id}`, port: 7400, cluster: { id: 'c', replaces: [] } };
  return { ...place, name: 'app', peers: [], appliedIndex: 0, ...flags };
}

/** The only voter, node 1, to which by default no node connects. Its changes take effect at once. */
function leader({ connected = false, loopDelayMs = 0 } = {}) {
  const address = announcement(1);
  const settings = { name: 'app', address, isDynamic: true, expectedReplicas: 1, isDurable: false };
  let nowMs = 0;
  let members: readonly Member[] = [memberOf({ ...address, port: 7401 })];
  let leaving: readonly Member[] = [];
  const history: string[] = [];
  const table = new PeerTable({
    settings,
    nowMs: () => nowMs,
    announce: () => address,
    environment: { lookUp: () => undefined, probe: (_to, _request, onDone) => onDone('silent') },
  });
  const manager = new MemberManager(
    {
      get status() {
        const raft = { id: 1, membership: { voters: [1], votersOutgoing: [], learners: [] } };
        const peers = connected
          ? members.slice(1).map(({ id }) => ({ nodeId: id, connected }))
          : [];
        const status = {
          members: { version: history.length, members, leaving },
          peers,
          raft,
          vitals: { loopDelayMs },
        };
        return status as unknown as NodeStatus;
      },
      changeMembers: (change) => {
        leaving = members.filter(({ id }) => change.members.every((it) => it.id !== id));
        members = change.members;
        history.push(members.map(({ id, role }) => `${id}${role[0]}`).join());
      },
    },
    table,
    { ...settings, maxVoters: 5, probationMs: 0 },
    new Uptimes(),
  );
  const run = (durationMs: number, ...heard: Announcement[]): void => {
    for (const endMs = nowMs + durationMs; nowMs < endMs; nowMs += 50) {
      for (const one of heard) table.hear(one);
      manager.tick(address, { votersAwaited: 1, neighbours: [] }, nowMs);
    }
  };
  return { run, history };
}

it('keeps a replica that announces itself but cannot connect, as a learner', () => {
  const { run, history } = leader();
  run(60_000, announcement(2));
  expect(history).toEqual(['1v,2v', '1v,2l']);
});

it('gives a replica that is added again its time to connect again', () => {
  const { run, history } = leader();
  run(100, announcement(2));
  run(10_000);
  expect(history.splice(1).at(-1)).toBe('1v');
  run(4_000, announcement(2));
  expect(history).toEqual(['1v,2v', '1v,2v']);
});

it.for([
  { connected: true, loopDelayMs: 0, sizes: [9, 11, 13, 15, 16] },
  { connected: true, loopDelayMs: 50, sizes: [9, 11] },
])('grows to $sizes in 6 s if its ticks are $loopDelayMs ms late', ({ sizes, ...conditions }) => {
  const { run, history } = leader(conditions);
  run(6_000, ...Array.from({ length: 15 }, (_, at) => announcement(at + 2)));
  expect([...new Set(history.map((plan) => plan.split(',').length))]).toEqual(sizes);
});

it('is only delayed by new members that never connect', () => {
  const { run, history } = leader();
  const joining = Array.from({ length: 15 }, (_, at) => announcement(at + 2));
  run(4_000, ...joining);
  expect(history.at(-1)?.split(',')).toHaveLength(9);
  run(2_000, ...joining);
  expect(history.at(-1)?.split(',')).toHaveLength(16);
});

it('does not move the votes of leaving replicas to voters that have disconnected', () => {
  const ids = [1, 2, 3, 4, 5];
  const address = announcement(1);
  const settings = { name: 'app', address, isDynamic: true, expectedReplicas: 3, isDurable: true };
  const peers = ids.slice(1).map((nodeId) => ({ nodeId, connected: true }));
  const members = ids.map((id) => memberOf({ ...announcement(id), port: 7401 }));
  const status = {
    members: { version: 0, members, leaving: [] },
    peers,
    raft: { id: 1, membership: { voters: ids, votersOutgoing: [], learners: [] } },
    vitals: { loopDelayMs: 0 },
  } as unknown as NodeStatus;
  let nowMs = 0;
  const table = new PeerTable({
    settings,
    nowMs: () => nowMs,
    announce: () => address,
    environment: { lookUp: () => undefined, probe: (_to, _request, onDone) => onDone('silent') },
  });
  const uptimes = new Uptimes();
  const plans: (readonly Member[])[] = [];
  const manager = new MemberManager(
    { status, changeMembers: (change) => void plans.push(change.members) },
    table,
    { ...settings, maxVoters: 5, probationMs: 0 },
    uptimes,
  );
  uptimes.update(status, nowMs);
  for (const peer of peers.slice(2)) peer.connected = false;
  for (; plans.length === 0 && nowMs < 5_000; nowMs += 50) {
    uptimes.update(status, nowMs);
    for (const id of [2, 3]) table.hear({ ...announcement(id), isLeaving: true });
    manager.tick(address, { votersAwaited: 1, neighbours: [] }, nowMs);
  }
  expect(plans[0]?.filter(({ role }) => role === 'voter').map(({ id }) => id)).toEqual([1, 2, 3]);
});
