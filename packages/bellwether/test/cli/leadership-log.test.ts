import type { Role } from '@bellwether/raft';
import { describe, expect, it } from 'vitest';
import { LeadershipLog } from '../../src/node/log/leadership-log.ts';
import { createLogger } from '../../src/common/log/logger.ts';

function linesOf(use: (note: (role: Role, term: number, leaderId: number) => void) => void) {
  const lines: string[] = [];
  const sink = { write: (line: string) => lines.push(line), nowMs: () => 0 };
  const log = new LeadershipLog(createLogger({ level: 'info', format: 'text' }, 'serve', sink));
  use((role, term, leaderId) => {
    const isServing = leaderId !== 0;
    log.note({ role, term, leaderId, isServing });
  });
  return lines.map((line) => line.replace(/^.*: leadership: | event=leadership\n$/g, ''));
}

describe('the log of leadership', () => {
  it('has one line for a node that campaigns repeatedly', () => {
    const lines = linesOf((note) => {
      note('follower', 4, 2);
      for (let i = 0; i < 100; i++) {
        note('preCandidate', 4, 0);
        note('follower', 4, 0);
      }
      note('follower', 4, 2);
    });
    expect(lines).toEqual([
      'node 2 is the leader role=follower term=4 leader=2 serving=true',
      'waiting for a leader role=preCandidate term=4 leader=0 serving=false',
      'node 2 is the leader role=follower term=4 leader=2 serving=true',
    ]);
  });

  it('has each candidacy, leader and term', () => {
    const lines = linesOf((note) => {
      note('preCandidate', 4, 0);
      note('candidate', 5, 0);
      note('leader', 5, 1);
      note('follower', 6, 0);
    });
    expect(lines).toHaveLength(4);
  });
});
