import { describe, expect, it } from 'vitest';
import { CrashGate, type CrashGateParts } from '../../src/objects/crashes/crash-gate.ts';
import {
  type Death,
  isTrustedAgain,
  judge,
  notAfter,
  reasonOf,
  type Situation,
  whyWait,
} from '../../src/objects/crashes/decision.ts';
import { causeFor, type ExitNote } from '../../src/objects/crashes/exit-notes.ts';
import { cronFigures } from '../../src/objects/jobs/job-figures.ts';
import { decodeRoleRecord } from '../../src/objects/jobs/role-record.ts';
import { holdTimesOf } from '../../src/objects/hold-times.ts';

const RECORD_FORMAT_1 =
  '{"format":1,"starts":3,"failures":0,"crashes":1,' +
  '"holder":{"replica":{"id":"7f","name":"web-1"},"startedMs":9000},' +
  '"suspicion":{"startedMs":1000,"noticedMs":2000,"count":1,"trialMs":5000}}';
const CONTROL_FORMAT_1 = '{"format":1,"isPaused":true,"isRequested":true,"requests":4}';
const NOTE_FORMAT_1 =
  '{"format":1,"what":"exit code 1","isStop":false,"culprit":"/apps/a/crons/bad","lastJoinMs":7}';

const stored = decodeRoleRecord(Buffer.from(RECORD_FORMAT_1)).suspicion!;

it('a clock that is set back moves a death to the present, with the time of its last sign of life', () => {
  const ahead = { ...stored, startedMs: 28_801_000, noticedMs: 28_802_000 };
  expect(notAfter(ahead, 5_000)).toEqual({ ...stored, startedMs: 4_000, noticedMs: 5_000 });
  expect(notAfter(stored, 1_500)).toEqual({ ...stored, noticedMs: 1_500 });
  expect(notAfter(stored, 2_000)).toBe(stored);
});

it.each([
  [2, 'replacement'],
  [3, undefined],
])('three workers are a spare only if their replicas live: %i members', (length, because) => {
  const gate = new CrashGate({
    context: { client: { on: () => undefined }, replica: {}, wallMs: () => 10_000 },
    members: { list: () => Array.from({ length }, () => ({ joinedAt: new Date(0) })) },
    backend: { failuresTolerated: 1 },
    restartTimeoutMs: 60_000,
  } as unknown as CrashGateParts);
  expect(gate.whyWait(stored, { count: 3 })?.because).toBe(because);
});

it('a note tells each piece of work what ended its process', () => {
  const note = JSON.parse(NOTE_FORMAT_1) as ExitNote;
  const notes = [
    note,
    { ...note, culprit: undefined },
    { ...note, culprit: undefined, isStop: true },
    undefined,
  ];
  expect(notes.map((it) => causeFor('/apps/a/crons/bad', it))).toEqual([
    'own',
    'outside',
    'other',
    'unknown',
  ]);
  expect(causeFor('/apps/a/crons/good', note)).toBe('other');
});

it.each([
  ['own', undefined, 1, true, true],
  ['own', 1, 2, true, true],
  ['other', undefined, undefined, false, false],
  ['other', 2, 2, false, false],
  ['outside', undefined, 0, false, false],
  ['outside', 0, 1, true, false],
  ['outside', 5, 6, true, false],
  ['unknown', undefined, 0, false, false],
  ['unknown', 0, 1, true, false],
  ['unknown', 1, 2, true, true],
] as const)(
  'a death by %s takes the count from %s to %s; blamed: %s, an attempt: %s',
  (cause, count, ...expected) => {
    const death = { cause, startedMs: 9_000, aliveMs: 9_500, noticedMs: 10_000 };
    const { suspicion, isBlamed, isProven } = judge(
      count === undefined ? undefined : { ...stored, count },
      death,
      60_000,
    );
    expect([suspicion?.count, isBlamed, isProven]).toEqual(expected);
  },
);

it.each([
  ['has outlived the replacement', 0, 500, 1_001, true],
  ['has only just started', 0, 100, 1_001, false],
  ['has seen no replacement', 0, 4_000, 1_000, false],
  ['was blamed, and is on trial', 1, 4_999, 1_001, false],
  ['has passed its trial', 1, 5_000, 0, true],
])('work that %s', (_, count, ranMs, lastJoinMs, isTrusted) => {
  expect(isTrustedAgain({ ...stored, count }, ranMs, lastJoinMs)).toBe(isTrusted);
});

describe('blamed work', () => {
  const calm = {
    nowMs: 10_000,
    restartTimeoutMs: 60_000,
    lastJoinMs: 0,
    lastLoadedMs: 0,
    hasSpare: false,
    weakness: undefined,
  };
  const replaced = { lastJoinMs: 1_500 };

  it.each<[number, Partial<Situation>, string?, number?]>([
    [1, {}, 'replacement', 62_000],
    [2, {}, 'replacement', 302_000],
    [9, {}, 'replacement', 1_502_000],
    [1, replaced],
    [1, { hasSpare: true }],
    [2, { hasSpare: true }, 'replacement', 302_000],
    [1, { ...replaced, weakness: 'voterJoining' }, 'majority', 62_000],
    [1, { nowMs: 62_000, weakness: 'voterMissing' }],
    [2, { nowMs: 1e9, weakness: 'voterMissing' }, 'majority', Infinity],
    [1, { ...replaced, nowMs: 2_500 }, 'backoff', 3_000],
    [1, { lastJoinMs: 9_500 }, 'backoff', 10_500],
    [1, { ...replaced, lastLoadedMs: Infinity }, 'replacement', 62_000],
    [1, { ...replaced, lastLoadedMs: Infinity, nowMs: 62_000 }],
    [1, { ...replaced, lastLoadedMs: 9_700 }, 'backoff', 10_700],
    [1, { lastJoinMs: 1e9, lastLoadedMs: 1e9 }],
    [9, replaced, 'backoff', 32_000],
  ])('after %i crashes and with %o, waits for: %s', (count, change, because, untilMs) => {
    expect(whyWait({ ...stored, count }, { ...calm, ...change })).toEqual(
      because && { because, untilMs },
    );
  });

  it.each<[string, Partial<Death>, Partial<Situation>, string?]>([
    ['is given up', {}, {}],
    ['is given up, and leaves no spare', {}, { hasSpare: false }, 'replacement'],
    ['is given up, and leaves a weak cluster', {}, { weakness: 'voterJoining' }, 'majority'],
    ['still has its newest process', {}, { lastJoinMs: 90_000 }, 'replacement'],
    ['is long over', { lastJoinMs: 20_000 }, {}, 'replacement'],
    ['is not the cause', { cause: 'own' }, {}, 'replacement'],
  ])('after a second crash in a rollout that %s', (_, death, situation, because) => {
    const times = { startedMs: 94_000, aliveMs: 95_000, noticedMs: 95_000, lastJoinMs: 90_000 };
    const { suspicion } = judge(stored, { cause: 'outside', ...times, ...death }, 60_000);
    const wait = whyWait(suspicion!, { ...calm, nowMs: 99_000, hasSpare: true, ...situation });
    expect([suspicion!.count, wait?.because]).toEqual([2, because]);
  });

  it('says why it waits', () => {
    expect(reasonOf('it crashed', stored, whyWait(stored, calm)!)).toBe(
      'it crashed (crashes in a row: 1). It starts when that process has been replaced, or at ' +
        '1970-01-01T00:01:02.000Z: see restartTimeoutMs',
    );
    expect(reasonOf('', stored, { because: 'majority', untilMs: Infinity })).toMatch(/majority$/);
  });
});

it.each([
  [{}, { leaseMs: 1_100, silenceMs: 5_000, sessionTimeoutMs: 35_000, paceMs: 5_000 }],
  [{ leaseMs: 6_000 }, { leaseMs: 6_000, silenceMs: 0, sessionTimeoutMs: 35_000, paceMs: 15_000 }],
  [
    { sessionTimeoutMs: 2_000 },
    { leaseMs: 1_100, silenceMs: 2_000, sessionTimeoutMs: 2_000, paceMs: 2_000 },
  ],
])('the options %o give the times %o', (options, times) => {
  expect(holdTimesOf(options)).toEqual(times);
});

it.each(['x', '[]', '{"format":1,"holder":7,"suspicion":{},"starts":"1"}'])(
  'the record %s is no history',
  (text) => {
    expect(decodeRoleRecord(Buffer.from(text))).toEqual(decodeRoleRecord(undefined));
  },
);

it('a paused job is not overdue', () => {
  const job = Buffer.from('{"nextMs":0}');
  expect(cronFigures(job, undefined, 40_000).overdueMs).toBe(40_000);
  expect(cronFigures(job, Buffer.from(CONTROL_FORMAT_1), 40_000)).toMatchObject({
    overdueMs: 0,
    isPaused: true,
    isRequested: true,
  });
});
