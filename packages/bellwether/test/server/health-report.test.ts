import type { NodeStatus } from '@bellwether/cluster';
import type { Vitals } from '@bellwether/cluster/internal';
import { describe, expect, it } from 'vitest';
import { healthJson, healthLines } from '../../src/node/reports/health-report.ts';

const FOLLOWER: Vitals = {
  role: 'follower',
  term: 4,
  commit: 90,
  loadBytes: 12,
  loopDelayMs: 1,
  flushAgeMs: 3,
  flushPendingMs: 0,
  serviceAgeMs: 40,
  servicePendingMs: 0,
};
const LEADER: Vitals = { ...FOLLOWER, role: 'leader', servicePendingMs: 400 };

/** The status of node 2, which follows node 1 and has heard nothing from node 3 yet. */
const status = {
  raft: { id: 2 },
  leadership: { leaderId: 1 },
  vitals: FOLLOWER,
  leaderSilence: { silenceMs: 12.3, boundMs: 204.6 },
  peers: [
    { nodeId: 3, address: 'c:1', connected: false, vitals: undefined },
    { nodeId: 1, address: 'a:1', connected: true, vitals: { vitals: LEADER, ageMs: 20.4 } },
  ],
} as unknown as NodeStatus;

describe('the health report', () => {
  it('lists every node that has reported, in order', () => {
    expect(healthJson(status)).toMatchObject({
      node: 2,
      leader: 1,
      leaderSilenceMs: 12,
      leaderSilenceBoundMs: 205,
      nodes: [
        { node: 1, role: 'leader', vitalsAgeMs: 20, servicePendingMs: 400 },
        { node: 2, role: 'follower', vitalsAgeMs: 0 },
      ],
    });
  });

  it('is a table that shows overdue replies', () => {
    expect(healthLines(status)).toEqual([
      'leader silent for 12 ms, suspected after 205 ms',
      'node  role      term  commit  load B  loop ms  flush ms  service ms  age ms',
      '1     leader    4     90      12      1        3         40 +400     20',
      '2     follower  4     90      12      1        3         40          0',
    ]);
  });

  it('names the plaintext peers when TLS is enabled', () => {
    expect(healthJson(status).peersInClear).toBeNull();
    const moving = { ...status, peersInClear: [3, 1] };
    expect(healthJson(moving).peersInClear).toEqual([1, 3]);
    expect(healthLines(moving)[1]).toBe('plaintext peers: 1, 3');
    expect(healthLines({ ...moving, peersInClear: [] })[1]).toBe('plaintext peers: none');
  });

  it("omits the leader's silence on the leader", () => {
    const lines = healthLines({ ...status, leaderSilence: undefined });
    expect(lines[0]).toMatch(/^node/);
  });
});
