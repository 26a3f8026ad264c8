import type { Leadership, NodeStatus } from '@bellwether/cluster';
import { describe, expect, it } from 'vitest';
import { LeaderlessWatch } from '../../src/node/log/leaderless-watch.ts';
import { createLogger } from '../../src/common/log/logger.ts';

const leadership = (leaderId: number): Leadership => ({
  role: 'follower',
  term: 3,
  leaderId,
  isServing: leaderId !== 0,
});

/** Node 1 of three, connected to `peers`. */
function statusWith(peers: readonly number[]): NodeStatus {
  const membership = { voters: [1, 2, 3], votersOutgoing: [], learners: [] };
  const others = [2, 3].map((nodeId) => ({ nodeId, connected: peers.includes(nodeId) }));
  return { isMember: true, raft: { id: 1, membership }, peers: others } as unknown as NodeStatus;
}

/** The lines logged while there is no leader, each with its time in seconds. */
function saidIn(
  seconds: number,
  peers: readonly number[],
  leaderAt: number,
  statusAt = (_nowMs: number): NodeStatus | undefined => statusWith(peers),
): string[] {
  const said: string[] = [];
  let nowMs = 0;
  const sink = {
    write: (line: string) => said.push(`${nowMs / 1000}: ${line.trim()}`),
    nowMs: () => 0,
  };
  const log = createLogger({ level: 'info', format: 'text' }, 'server', sink);
  const watch = new LeaderlessWatch(
    log,
    () => nowMs,
    () => statusAt(nowMs),
  );
  for (; nowMs < seconds * 1000; nowMs += 100) {
    if (nowMs === leaderAt * 1000) watch.onLeadership(leadership(2));
    if (nowMs === (leaderAt + 1) * 1000) watch.onLeadership(leadership(0));
    watch.tick();
  }
  return said;
}

describe('a node without a leader', () => {
  it.each([
    ['has not started', undefined],
    ['is silent', { ...statusWith([]), consensusSilentMs: 2_000 }],
  ])('does not count the time in which its consensus %s', (_, status) => {
    const said = saidIn(70, [], Infinity, (nowMs) => (nowMs <= 60_000 ? status : statusWith([])));
    expect(said.map((line) => line.split(':')[0])).toEqual(['65']);
  });

  it('logs which nodes are missing, at growing intervals', () => {
    const said = saidIn(1_000, [], Infinity);
    expect(said.map((line) => line.split(':')[0])).toEqual(['5', '20', '80', '320', '920']);
    expect(said[0]).toContain(
      'ERROR server: no majority: this node reaches 1 of 3 voters, and nothing can be written ' +
        'away="2, 3" seconds=5 event=noLeader advice="start the nodes that are down, ',
    );
  });

  it('gives different advice if a majority is connected', () => {
    expect(saidIn(6, [3], Infinity)[0]).toContain(
      'no leader, although this node reaches 2 of 3 voters away=2 ',
    );
  });

  it('logs nothing during a normal failover', () => {
    expect(saidIn(9, [], 4)).toEqual([]);
  });
});

it('a follower logs its progress until it serves', () => {
  const lines: string[] = [];
  let nowMs = 0;
  const sink = { write: (line: string) => lines.push(line), nowMs: () => nowMs };
  const log = createLogger({ level: 'info', format: 'text' }, 'server', sink);
  const status = () => ({ ...statusWith([2]), vitals: { commit: nowMs / 1000 } }) as NodeStatus;
  const watch = new LeaderlessWatch(log, () => nowMs, status);
  watch.onLeadership({ ...leadership(2), isServing: false });
  for (; nowMs < 90_000; nowMs += 1000) {
    if (nowMs === 40_000) watch.onLeadership(leadership(2));
    watch.tick();
  }
  expect(lines.join().match(/at entry \d+/g)).toEqual(['at entry 15', 'at entry 30']);
});
