import { expect, it } from 'vitest';
import type { NodeStatus } from '../../src/index.ts';
import {
  type Announcement,
  consensusAddress,
  type ProbeResult,
} from '../../src/service/formation/announcement.ts';
import { Formation } from '../../src/service/formation/formation.ts';
import { PeerTable } from '../../src/service/formation/peer-table.ts';
import { Survivors } from '../../src/service/formation/survivors.ts';

const SURVIVOR = { id: 1, host: 'a', port: 7400 };
const CRASHED = { id: 2, host: 'b', port: 7402 };
const RESTARTED = { id: 3, host: 'b', port: 7400 };
const SETTINGS = {
  name: 'app',
  isDynamic: false,
  isDurable: false,
  expectedReplicas: 2,
  maxVoters: 3,
} as const;
const LEADERLESS: Announcement = {
  ...SURVIVOR,
  name: 'app',
  cluster: { id: 'c', replaces: [] },
  peers: [SURVIVOR, CRASHED],
  isRunning: true,
  isLeaving: false,
  isClosing: false,
  appliedIndex: 1,
};

/** Returns a function that lets the restarted worker search for a second, and then probes it. */
function restartedWorker(oldPort: ProbeResult): () => Announcement {
  let nowMs = 0;
  const formation = new Formation(
    { ...SETTINGS, address: RESTARTED, siblings: [CRASHED] },
    {
      nowMs: () => nowMs,
      newNodeId: () => RESTARTED.id,
      newClusterId: () => expect.unreachable(),
      lookUp: () => undefined,
      probe: ({ host }, _request, onDone) => onDone(host === CRASHED.host ? oldPort : LEADERLESS),
      startNode: () => expect.unreachable(),
      stopNode: () => expect.unreachable(),
      onEvent: () => undefined,
      onError: () => expect.unreachable(),
    },
    undefined,
  );
  return () => {
    for (const endMs = nowMs + 1_000; nowMs < endMs; nowMs += 50) formation.tick();
    return formation.onProbe(LEADERLESS);
  };
}

function provesLoss(answer: Announcement): boolean {
  const settings = { ...SETTINGS, address: SURVIVOR };
  const environment = { lookUp: () => undefined, probe: () => undefined };
  const table = new PeerTable({
    settings,
    environment,
    nowMs: () => 0,
    announce: () => LEADERLESS,
  });
  const status = {
    raft: { id: SURVIVOR.id, membership: { voters: [1, 2], votersOutgoing: [] } },
    members: { members: LEADERLESS.peers.map(consensusAddress), leaving: [] },
    peers: [],
  };
  const survivors = new Survivors(settings, table, 0);
  table.hear(answer);
  survivors.update(status as unknown as NodeStatus, [], 0);
  return survivors.isLossProven;
}

it('a worker on another port proves that a voter has ended, by a probe after hearing of it', () => {
  const ask = restartedWorker('vacant');
  expect([ask(), ask()].map(provesLoss)).toEqual([false, true]);
});

it.for(['refused', 'silent', 'foreign'] as const)(
  'an old port that is %s proves nothing',
  (outcome) => {
    const ask = restartedWorker(outcome);
    expect([ask(), ask()].map(provesLoss)).toEqual([false, false]);
  },
);
