import { describe, expect, it } from 'vitest';
import type { Vitals } from '../src/shared/detection/vitals.ts';
import { FirstElection } from '../src/shared/membership/first-election.ts';

const IMPORTED = 2 ** 32;
const FROM_2 = { from: 2, to: 1, term: 2 };

function founder() {
  const members = [1, 2, 3].map((id) => ({ id, host: 'host', port: id }));
  const lines: string[] = [];
  const guard = new FirstElection({ id: 1, members }, (text) => lines.push(text));
  return {
    lines,
    hears: (from: number, commit: number) =>
      guard.holdsBack({ type: 'Vitals', from, to: 1, vitals: { commit } as Vitals }, 0),
    answers: (lastIndex: number) =>
      !guard.holdsBack({ type: 'RequestPreVote', ...FROM_2, lastIndex, lastTerm: 1 }, 0),
    counts: (ownIndex: number) =>
      !guard.holdsBack({ type: 'RequestPreVoteResponse', ...FROM_2, granted: true }, ownIndex),
  };
}

describe('an empty founder', () => {
  it('elects no empty one once it has heard of an import', () => {
    const { hears, answers, counts } = founder();
    hears(2, 0);
    hears(3, IMPORTED);
    expect([answers(0), counts(0), answers(IMPORTED)]).toEqual([false, false, true]);
  });

  it('waits until all are known to be empty, and names the missing', () => {
    const { hears, answers, counts, lines } = founder();
    hears(2, 0);
    expect([answers(0), counts(0)]).toEqual([false, false]);
    expect(lines).toEqual([expect.stringContaining('waits for node 3')]);
    hears(3, 0);
    expect([answers(0), counts(0)]).toEqual([true, true]);
  });

  it("holds back no election once the log has the first leader's entry", () => {
    const { answers, counts } = founder();
    expect([answers(1), counts(1)]).toEqual([true, true]);
  });
});
