import { describe, expect, it } from 'vitest';
import {
  areForeign,
  decodeClaim,
  encodeClaim,
  type Claim,
} from '../src/consensus/history/claims.ts';
import {
  decodeHistoryPayload,
  encodeHistoryPayload,
} from '../src/consensus/history/history-message.ts';
import type { Report } from '../src/consensus/history/history-message.ts';
import { boundsOf, lostQuorum } from '../src/consensus/history/promise-bounds.ts';

const imported = { origin: 'import', base: 'abc', baseIndex: 2 ** 32 } as const;
const CLAIMS = {
  empty: { state: 'empty' },
  one: { state: 'named', identity: { id: 'a', origin: 'bootstrap' } },
  other: { state: 'named', identity: { id: 'b', origin: 'bootstrap' } },
  proposed: { state: 'proposed', identity: { id: 'c', origin: 'bootstrap' } },
  unnamed: { state: 'unnamed' },
  upgraded: { state: 'named', identity: { id: 'd', origin: 'upgrade' } },
  imported: { state: 'initial', identity: imported },
  otherImport: { state: 'initial', identity: { ...imported, base: 'xyz' } },
  importOfOlder: { state: 'initial', identity: { ...imported, base: undefined } },
  onImport: { state: 'named', identity: { ...imported, id: 'e' } },
  recovered: { state: 'initial', identity: { origin: 'recovery', base: 'r', baseIndex: 9 } },
} as const satisfies Record<string, Claim>;

type Name = keyof typeof CLAIMS;

describe('two nodes', () => {
  it.each<[Name, Name, 'talk' | 'refuse each other']>([
    ['empty', 'one', 'talk'],
    ['empty', 'recovered', 'talk'],
    ['one', 'one', 'talk'],
    ['one', 'other', 'refuse each other'],
    ['one', 'proposed', 'talk'],
    ['one', 'unnamed', 'refuse each other'],
    ['one', 'imported', 'refuse each other'],
    ['upgraded', 'unnamed', 'talk'],
    ['upgraded', 'one', 'refuse each other'],
    ['imported', 'onImport', 'talk'],
    ['imported', 'importOfOlder', 'talk'],
    ['imported', 'otherImport', 'refuse each other'],
    ['recovered', 'one', 'refuse each other'],
    ['recovered', 'unnamed', 'refuse each other'],
    ['recovered', 'upgraded', 'refuse each other'],
  ])('%s and %s %s', (one, other, outcome) => {
    const heard = (name: Name): Claim | undefined => decodeClaim(encodeClaim(CLAIMS[name]));
    const verdicts = [areForeign(CLAIMS[one], heard(other)), areForeign(CLAIMS[other], heard(one))];
    expect(verdicts).toEqual([outcome !== 'talk', outcome !== 'talk']);
  });

  it('accept a release without identities, except after a restore or a recovery', () => {
    const refusing = Object.entries(CLAIMS).filter(([, claim]) => areForeign(claim, undefined));
    expect(refusing.map(([name]) => name)).toEqual(['recovered']);
  });
});

const report = (change: Partial<Report>): Report => ({
  kind: 'report',
  round: '1.0',
  term: 17,
  isLeader: false,
  last: { index: 10, term: 17 },
  commit: 10,
  hasHistory: true,
  isEstablished: true,
  hasAmnesia: false,
  voters: [1, 2, 3],
  votersOutgoing: [],
  learners: [],
  ...change,
});
const EMPTY = report({
  term: 0,
  last: { index: 0, term: 0 },
  hasHistory: false,
  isEstablished: false,
  hasAmnesia: true,
});
const roundOf = (...reports: Report[]) => new Map(reports.map((it, at) => [at + 2, it]));

describe('node 1, whose disk is empty,', () => {
  it('assumes the highest term and the most complete log of both rounds', () => {
    const first = roundOf(report({ term: 33 }), report({ last: { index: 50, term: 1 } }));
    const second = roundOf(report({ last: { index: 12, term: 17 } }), report({}));
    expect(boundsOf([first, second])).toEqual({ term: 33, floor: { index: 12, term: 17 } });
  });

  it('finds the quorum lost only if a write may have been on empty disks alone', () => {
    const lost = (voters: number[], ...others: Report[]): number[] =>
      lostQuorum([roundOf(report({ voters }), ...others)], 1, voters);
    expect(lost([1, 2])).toEqual([]);
    expect(lost([1, 2, 3], EMPTY)).toEqual([1, 3]);
    expect(lost([1, 2, 3, 4], EMPTY, report({ voters: [1, 2, 3, 4] }))).toEqual([]);
  });

  it('ignores a malformed report', () => {
    expect(decodeHistoryPayload(encodeHistoryPayload(EMPTY))).toEqual(EMPTY);
    for (const change of [{ term: -1 }, { term: 2 ** 53 - 1 }, { voters: [0.5] }]) {
      expect(decodeHistoryPayload(encodeHistoryPayload(report(change)))).toBeUndefined();
    }
  });
});
