import { expect, it } from 'vitest';
import { checkoutsWith } from '../src/checkout.ts';
import { type Figures, figuresOf, LATE_MS, type Records } from '../src/control/figures.ts';
import type { Entry } from '../src/control/ledger.ts';
import { readPodSettings } from '../src/control/manifest.ts';
import { CONTROL, findWorse } from '../src/control/report.ts';

const NOTHING: Records = {
  visits: [],
  dueMs: new Map(),
  entries: [],
  outages: [],
  startMs: 0,
  endMs: 900,
};
const entry = (type: Entry['type'], id: string, atMs = 0): Entry => ({ type, id, pod: 1, atMs });
const run = (id: string, atMs = 0): Entry[] => [entry('start', id), entry('done', id, atMs)];

it('counts jobs that are lost, repeated, aborted or late', () => {
  const dueMs = new Map(['fine', 'twice', 'late', 'aborted', 'unseen'].map((id) => [id, 0]));
  const entries = [
    run('fine', LATE_MS),
    run('twice'),
    run('twice', 2 * LATE_MS),
    run('late', LATE_MS + 1),
    entry('start', 'aborted'),
  ].flat();
  const figures = figuresOf({ ...NOTHING, dueMs, entries });
  expect(figures).toMatchObject({ lost: 2, repeated: 1, aborted: 1, late: 1 });
});

it('excuses only the writes that fail without a majority', () => {
  const visits = [
    { kind: 'page', startMs: 15, endMs: 16, failure: 'no pod is ready' },
    { kind: 'write', startMs: 5, endMs: 15, failure: '500' },
    { kind: 'write', startMs: 15, endMs: 25, failure: undefined },
    { kind: 'write', startMs: 21, endMs: 22, failure: '500' },
  ] as const;
  const figures = figuresOf({ ...NOTHING, visits, outages: [{ startMs: 10, endMs: 20 }] });
  expect(figures).toMatchObject({ requests: 4, failed: 2, noMajority: 1, slowestPageMs: 1 });
});

it('counts the absence of a singleton that never returns', () => {
  const entries = [-5_000, 100, 200].map((atMs) => entry('beat', 'singleton', atMs));
  expect(figuresOf({ ...NOTHING, entries }).singletonGapMs).toBe(700);
});

it('names each figure that is worse than that of the control', () => {
  const row = (event: string, system: string, figures: Partial<Figures>) => ({
    event,
    system,
    figures: { ...figuresOf(NOTHING), ...figures },
  });
  const rows = [
    row('a', 'ours', { noMajority: 50, aborted: 1 }),
    row('a', CONTROL, { aborted: 1 }),
    row('b', 'ours', { failed: 3, lost: 1 }),
    row('b', CONTROL, { late: 9 }),
  ];
  expect(findWorse(rows, 'ours')).toEqual(['- `b`: failed 3 against 0; jobs lost 1 against 0']);
});

it('reads the manifest, with the defaults of Kubernetes', () => {
  expect(readPodSettings(checkoutsWith(undefined)[0]!)).toMatchObject({
    port: 3000,
    preStopMs: 5_000,
    liveness: { httpGet: { path: '/ops/live' }, periodSeconds: 10, timeoutSeconds: 5 },
  });
});
