import { describe, expect, it, vi } from 'vitest';
import { decodeReport, encodeReport } from '../../src/consensus/routing/packets.ts';
import { Mesh } from './mesh.ts';

/** Only node 3 exchanges heartbeats with the others. */
function idle() {
  const mesh = new Mesh(3, (it) => (it.hasBeats = (from, to) => from === 3 || to === 3));
  const allow = (id: 1 | 2, isAllowed = true) =>
    mesh.node(id).transport.allowRest(3 - id, isAllowed);
  const isRelayed = () => mesh.node(1).transport.linkTo(2)?.state === 'relayed';
  const messagesIn = (ms: number): number => {
    const write = vi.spyOn(mesh, 'write').mockClear();
    mesh.pass(ms);
    return write.mock.calls.filter(([{ from, to }]) => from + to === 3).length;
  };
  return { mesh, allow, isRelayed, messagesIn };
}

function resting() {
  const parts = idle();
  parts.allow(1);
  parts.allow(2);
  parts.mesh.pass(1_000);
  return parts;
}

describe('a link that neither end needs', () => {
  it('carries one report in thirty, and counts as good', () => {
    const { mesh, allow, messagesIn } = resting();
    expect(messagesIn(60_000)).toBe(20);
    expect([allow(1), allow(2)]).toEqual([true, true]);
    expect(mesh.node(1).transport.linkTo(2)?.state).toBe('direct');
    expect(mesh.node(1).log).toEqual([]);
  });

  it('wakes at both ends as soon as one needs it', () => {
    const { mesh, allow, messagesIn } = resting();
    mesh.pass(3_000);
    allow(2, false);
    mesh.deliver();
    expect(allow(1)).toBe(false);
    expect(messagesIn(10_000)).toBe(80);
    expect(mesh.node(1).events).toEqual(['connected 2', 'connected 3']);
  });

  it('carries a message, and rests again', () => {
    const { mesh, allow } = resting();
    mesh.node(1).send(2, Uint8Array.of(7));
    mesh.deliver();
    expect(mesh.node(2).received).toHaveLength(1);
    expect(allow(2)).toBe(false);
    expect(mesh.msUntil(() => allow(1) && allow(2))).toBeLessThan(1_000);
  });

  it.each([
    ['is used', 500],
    ['stays unused', 13_000],
  ])('is bypassed if it has failed and %s', (use, msMax) => {
    const { mesh, allow, isRelayed } = resting();
    mesh.cut(1, 2);
    if (use === 'is used') mesh.node(1).send(2, Uint8Array.of(7));
    expect(mesh.msUntil(isRelayed)).toBeLessThan(msMax);
    mesh.heal(1, 2);
    expect(mesh.msUntil(() => !isRelayed() && allow(1) && allow(2))).toBeLessThan(7_000);
  });

  it('is offered in a last byte, which the reports of earlier releases lack', () => {
    const numbers = { run: 1, directEpoch: 2, relayedEpoch: 0, stampMs: 5, echoMs: 0, heldMs: -1 };
    const report = { ...numbers, isRecovered: true, history: 'h', reach: new Map([[3, []]]) };
    const bytes = encodeReport({ ...report, mayRest: true });
    expect(decodeReport(bytes)).toEqual({ ...report, mayRest: true });
    expect(decodeReport(bytes.subarray(0, -1))).toEqual({ ...report, mayRest: false });
  });
});

it('an unanswered request exposes a link without heartbeats as soon as a busy one', () => {
  const { mesh, isRelayed, messagesIn } = idle();
  while (messagesIn(10) === 0);
  mesh.cut(1, 2);
  const request = { from: 1, to: 2, term: 2, lastIndex: 0, lastTerm: 0 };
  mesh.node(1).transport.send({ type: 'RequestPreVote', ...request });
  expect(mesh.msUntil(isRelayed)).toBeLessThan(200);
});
