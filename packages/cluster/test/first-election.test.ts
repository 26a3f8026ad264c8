import { describe, expect, it } from 'vitest';
import type { Vitals } from '../src/shared/detection/vitals.ts';
import { FirstElection } from '../src/shared/membership/first-election.ts';

const IMPORTED = 2 ** 32;
const FROM_2 = { from: 2, to: 1, term: 2 };

function founder(firstElection: 'majority' | 'all') {
  const members = [1, 2, 3].map((id) => ({ id, host: 'host', port: id }));
  const lines: string[] = [];
  const guard = new FirstElection({ id: 1, members, firstElection }, (text) => lines.push(text));
  return {
    lines,
    hears: (from: number, commit: number) =>
      guard.holdsBack({ type: 'Vitals', from, to: 1, vitals: { commit } as Vitals }, 1),
    answers: (lastIndex: number) =>
      !guard.holdsBack({ type: 'RequestPreVote', ...FROM_2, lastIndex, lastTerm: 1 }, 1),
    counts: (ownIndex: number) =>
      !guard.holdsBack({ type: 'RequestPreVoteResponse', ...FROM_2, granted: true }, ownIndex),
  };
}

describe('an empty founder', () => {
  it('elects with a majority, but no empty one once it has heard of an import', () => {
    const { hears, answers, counts } = founder('majority');
    expect([answers(1), counts(1)]).toEqual([true, true]);
    hears(3, IMPORTED);
    expect([answers(1), counts(1), answers(IMPORTED)]).toEqual([false, false, true]);
  });

  it('that expects an import waits until all are known to be empty, and names the missing', () => {
    const { hears, answers, counts, lines } = founder('all');
    hears(2, 1);
    expect([answers(1), counts(1)]).toEqual([false, false]);
    expect(lines).toEqual([expect.stringContaining('waits for node 3')]);
    hears(3, 1);
    expect([answers(1), counts(1)]).toEqual([true, true]);
  });

  it('holds back no election of a cluster that has had a leader', () => {
    const { answers, counts } = founder('all');
    expect([answers(2), counts(2)]).toEqual([true, true]);
  });
});
