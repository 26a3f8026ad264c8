import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished } from 'vitest';
import { RecordClient } from '../../src/service/witness/record-client.ts';
import { parseRecord, type WitnessRecord } from '../../src/service/witness/record.ts';
import { portOf } from '../../src/service/witness/witness-port.ts';
import { claimOf, noClaims, withClaim } from '../../src/shared/witness/claims.ts';
import type { Witness } from '../../src/shared/witness/witness.ts';

const FORMAT_1 = readFileSync(new URL('testdata/record-1.txt', import.meta.url), 'utf8');
const changed = (fields: object): string =>
  JSON.stringify({ ...(JSON.parse(FORMAT_1) as object), ...fields });

describe("the witness's record", () => {
  it.each([FORMAT_1, changed({ later: true })])('is read in format 1 (%#)', (text) => {
    expect(parseRecord(text)).toMatchObject({ name: 'app', index: 245, claims: { epoch: 1 } });
  });

  it.each([
    ['did not write', ''],
    ['did not write', '{"holder":"pod-1"}'],
    ['did not write', changed({ name: 'x'.repeat(70_000) })],
    ['later release', changed({ bellwether: 2 })],
    ['damaged', changed({ claims: { id: 'a', epoch: 1, latest: [7], floor: 0 } })],
    ['damaged', changed({ replicas: [null] })],
  ])('is refused with "%s" (%#)', (reason, text) => {
    expect(parseRecord(text)).toContain(reason);
  });

  it('never forgets that a node has claimed, however many have', async () => {
    const claimants = fc.array(fc.integer({ min: 1, max: 40 }), { maxLength: 100, size: 'max' });
    await fc.assert(
      fc.property(claimants, (nodes) => {
        const claims = nodes.reduce(withClaim, noClaims('id'));
        const isKnown = (node: number, at: number) => (claimOf(claims, node) ?? claims.floor) > at;
        expect(nodes.every(isKnown)).toBe(true);
        expect(claims.latest.length).toBeLessThanOrEqual(16);
      }),
    );
  });
});

describe("a user's witness", () => {
  const portWith = (
    method: (options: { signal: AbortSignal }) => unknown,
    stop = new AbortController(),
  ) => portOf({ read: method, compareAndSet: method } as unknown as Witness, stop.signal);

  it.each([
    ['a b', () => Promise.reject(new Error('a\nb'))],
    ['ECONNREFUSED', () => Promise.reject(Object.assign(new Error(''), { code: 'ECONNREFUSED' }))],
    ['JSON', () => JSON.parse('{') as unknown],
    ['must resolve with', () => ({ rowCount: 0 })],
  ])('fails with "%s"', async (text, method) => {
    const port = portWith(method);
    const read = await new Promise((done) => port.read(done));
    const written = await new Promise((done) => port.compareAndSet('a', 'b', done));
    for (const result of [read, written]) expect((result as Error).message).toContain(text);
  });

  it.for([0, 400])('has a slow request cancelled after answers in %i ms', async (answerMs) => {
    const signals: AbortSignal[] = [];
    const stop = new AbortController();
    onTestFinished(() => stop.abort());
    const witness: Witness = {
      read: () => Promise.resolve(undefined),
      compareAndSet: () => Promise.resolve(true),
    };
    let nowMs = 0;
    const client = new RecordClient({ ...portOf(witness, stop.signal), nowMs: () => nowMs });
    while (!client.hasWritten) {
      client.replace(() => parseRecord(FORMAT_1) as WitnessRecord);
      nowMs += answerMs;
      await new Promise<void>((done) => (client.onAnswer = done));
    }
    const read: Witness['read'] = ({ signal }) => new Promise(() => signals.push(signal));
    Object.assign(witness, { read });
    const abortedAfter = (waitMs: number): boolean[] => {
      client.poll(0);
      nowMs += waitMs;
      client.hurry();
      return signals.map(({ aborted }) => aborted);
    };
    expect([200, 200, 200].map(abortedAfter)).toEqual([[false], [true], [true, false]]);
    expect(client.problem).toBeUndefined();
  });

  it('is abandoned when the node stops', () => {
    const stop = new AbortController();
    const signals: AbortSignal[] = [];
    const results: unknown[] = [];
    const port = portWith(({ signal }) => new Promise(() => signals.push(signal)), stop);
    port.read((result) => results.push(result));
    stop.abort();
    expect([signals[0]!.aborted, results]).toEqual([true, []]);
  });
});
