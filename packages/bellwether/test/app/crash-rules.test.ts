import type { Client } from '@bellwether/client';
import { describe, expect, it } from 'vitest';
import { CrashGate } from '../../src/objects/crashes/crash-gate.ts';
import { afterDeath, decodeRoleRecord } from '../../src/objects/jobs/role-record.ts';
import { cronFigures } from '../../src/objects/jobs/job-figures.ts';

const RECORD_FORMAT_1 =
  '{"format":1,"starts":3,"failures":0,"crashes":1,' +
  '"holder":{"replica":{"id":"7f","name":"web-1"},"startedMs":9000},' +
  '"suspicion":{"startedMs":1000,"noticedMs":2000,"count":1,"trialMs":5000}}';
const CONTROL_FORMAT_1 = '{"format":1,"isPaused":true,"isRequested":true,"requests":4}';

describe("a holder's death", () => {
  const stored = decodeRoleRecord(Buffer.from(RECORD_FORMAT_1));

  it.each([
    ['without evidence', undefined, {}, 'active', 0],
    ['with a sign', undefined, { sign: 'exit' }, 'active', 1],
    ['during a run', undefined, {}, 'inRun', 1],
    ['between distant runs', undefined, { sign: 'exit' }, 'idle', 0],
    ['after that of its predecessor', 0, {}, 'active', 1],
    ['beside a suspect', 0, { sign: 'exit', isBesideSuspect: true }, 'inRun', 0],
    ['as a suspect', 1, {}, 'active', 2],
  ] as const)('is judged %s', (_, count, more, activity, expected) => {
    const suspicion = count === undefined ? undefined : { ...stored.suspicion!, count };
    const death = {
      holder: { ...stored.holder!, ...more },
      activity,
      aliveMs: 9_000,
      noticedMs: 10_000,
    };
    const next = afterDeath({ ...stored, suspicion }, death, 60_000);
    expect([next.suspicion?.count ?? 0, next.heldSinceMs]).toEqual([
      expected,
      expected > 0 ? 10_000 : undefined,
    ]);
  });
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

describe('the gate', () => {
  const MISSING = { failuresTolerated: 0, isVoterMissing: true };
  const removed = (ageMs: number) => ({
    failuresTolerated: 0,
    peerHistory: { lossAgesMs: [ageMs] },
  });

  it.each([
    ['waits for a replacement', {}, 0, 1, 3_000, false],
    ['opens for one', {}, 2_500, 1, 3_000, true],
    ['ignores a replica that has not replaced the voter', MISSING, 1_500, 1, 3_000, false],
    [
      'ignores a join before the death of a voter that is removed',
      removed(1_200),
      1_500,
      1,
      3_000,
      false,
    ],
    ['counts a join between that death and its notice', removed(1_800), 1_500, 1, 3_000, true],
    ['waits five times as long after two crashes', removed(299_000), 0, 2, 301_000, false],
    ['does not wait for ever for a removed voter', removed(300_000), 0, 2, 302_000, true],
    ['gives up waiting after one crash', MISSING, 0, 1, 62_000, true],
    ['never risks the majority after two', MISSING, 0, 2, 1e9, false],
  ])('%s', (_, backend, joinedMs, count, nowMs, expected) => {
    const client = { on: () => undefined, sessionTimeoutMs: 5_000 } as unknown as Client;
    const gate = new CrashGate({
      context: { client, replica: {}, wallMs: () => nowMs },
      members: { list: () => [{ joinedAt: new Date(joinedMs), isSelf: true }] },
      backend,
      restartTimeoutMs: 60_000,
    });
    expect(gate.admits({ startedMs: 1_000, noticedMs: 2_000, count })).toBe(expected);
  });

  const [OLD, NEW] = [0, 95_000].map((ms) => ({ joinedAt: new Date(ms), isSelf: false }));
  it.each([
    ['awaits no replacement for the extra replica of a rollout', 3, [NEW], true],
    ['awaits one if a replacement has died', 4, [OLD, NEW], false],
    ['awaits one if an old replica has died next', 3, [NEW, OLD], false],
    ['awaits one if two replicas are left', 2, [NEW], false],
    ['awaits none if two with a witness are left', 2, [NEW], true, 2],
  ])('%s', (_, length, left, expected, redundantSize = 3) => {
    const client = { on: () => undefined, sessionTimeoutMs: 5_000 } as unknown as Client;
    const gate = new CrashGate({
      context: { client, replica: {}, wallMs: () => 100_000 },
      members: { list: () => Array.from({ length }, () => OLD!) },
      backend: { redundantSize },
      restartTimeoutMs: 60_000,
    });
    for (const member of left) gate.onLeft(member!);
    expect(gate.admits({ startedMs: 96_000, noticedMs: 100_000, count: 1 })).toBe(expected);
  });
});
