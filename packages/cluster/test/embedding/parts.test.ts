import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { frameCommand, readFramedCommand } from '../../src/library/embedding/command-frame.ts';
import { frameSnapshot, SnapshotPieces } from '../../src/library/embedding/snapshot-frames.ts';
import { hashOf } from '../../src/library/embedding/structural-hash.ts';
import { LIMITS } from '../../src/shared/limits.ts';

describe('frames', () => {
  it('give a state machine its commands back', async () => {
    const terms = fc.option(fc.nat(), { nil: undefined });
    const versions = fc.oneof(fc.constant(1), fc.integer({ min: 1, max: 2 ** 32 - 1 }));
    await fc.assert(
      fc.property(fc.uint8Array(), terms, versions, (command, onlyInTerm, version) => {
        const read = readFramedCommand(new Uint8Array(frameCommand(command, onlyInTerm, version)));
        expect(read).toEqual({ onlyInTerm, version, command });
      }),
    );
    expect(readFramedCommand(new Uint8Array(0))).toBeUndefined();
    expect(readFramedCommand(Uint8Array.of(1, 2, 3))).toBeUndefined();
    expect(readFramedCommand(Uint8Array.of(9))).toBeUndefined();
  });

  it('give a state machine the chunks of its snapshot back, in pieces that fit', async () => {
    const limit = LIMITS.snapshotChunkBytesMax;
    const sizes = fc.oneof(fc.nat(10), fc.constantFrom(limit - 2, limit - 1, limit, 3 * limit));
    await fc.assert(
      fc.property(fc.array(sizes, { maxLength: 5 }), (lengths) => {
        const chunks = lengths.map((length, i) => new Uint8Array(length).fill(i + 1));
        const restored: Uint8Array[] = [];
        let hasEnded = false;
        const pieces = new SnapshotPieces({
          write: (chunk) => restored.push(chunk),
          end: () => (hasEnded = true),
        });
        for (const piece of frameSnapshot(chunks)) {
          expect(piece.length).toBeLessThanOrEqual(limit);
          pieces.write(piece);
        }
        pieces.end();
        expect(hasEnded).toBe(true);
        expect(restored.map(({ length }) => length)).toEqual(lengths);
        restored.forEach((chunk, i) => expect(chunk.every((byte) => byte === i + 1)).toBe(true));
      }),
      { numRuns: 30 },
    );
  });

  it('keep the released format until a command needs a later version', () => {
    expect([...frameCommand(Uint8Array.of(7), undefined, 1)]).toEqual([0, 7]);
    const headers = [1, 3].map((version) => [...frameSnapshot([], version)][0]!);
    expect([...headers[0]!]).toEqual([...Buffer.from('BWSM'), 1]);
    const versions: number[] = [];
    const sink = { write: () => undefined, end: () => undefined };
    for (const header of headers) new SnapshotPieces(sink, (it) => versions.push(it)).write(header);
    expect(versions).toEqual([1, 3]);
  });

  it('refuse a foreign snapshot', () => {
    const pieces = new SnapshotPieces({ write: () => undefined, end: () => undefined });
    expect(() => pieces.write(Uint8Array.of(1, 2, 3))).toThrow(/written by another version/);
  });
});

describe('the hash of a result', () => {
  it('is the same for equal values', async () => {
    await fc.assert(
      fc.property(fc.anything(), (value) => {
        expect(hashOf(value)).toBe(hashOf(structuredClone(value)));
      }),
    );
    expect(hashOf({ a: 1, b: [2, new Map([[3, 4]])] })).toBe(
      hashOf({ b: [2, new Map([[3, 4]])], a: 1 }),
    );
    const knot: unknown[] = [];
    knot.push(knot);
    expect(hashOf(knot)).toBe(hashOf(knot));
  });

  it('is computed quickly for circular or very large values', () => {
    const knots: unknown[] = [];
    for (let i = 0; i < 8; i++) knots.push(knots);
    expect(hashOf(knots)).toBe(hashOf(knots));
    const many = Array.from({ length: 1_000_000 }, () => knots);
    expect(hashOf(many)).toBe(hashOf(many));
  });

  it('differs for different values', () => {
    const values = [
      undefined,
      null,
      true,
      false,
      0,
      -0,
      1,
      '1',
      1n,
      '',
      [],
      {},
      new Map(),
      [1],
      ['1'],
      [[1]],
      { a: 1 },
      { a: '1' },
      { b: 1 },
      new Map([['a', 1]]),
      [undefined],
      [null],
      ['a', 'b'],
      ['ab'],
      Uint8Array.of(1),
      Uint8Array.of(1, 0),
      new Date(1),
      new Error('1'),
    ];
    expect(new Set(values.map(hashOf)).size).toBe(values.length);
  });
});
