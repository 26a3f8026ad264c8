import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { closest, editDistance, suggestion } from '../src/nearest.ts';

/** Straight from the definition, in exponential time. */
function distanceByDefinition(a: string, b: string): number {
  if (a === '' || b === '') return a.length + b.length;
  return Math.min(
    distanceByDefinition(a.slice(1), b.slice(1)) + (a[0] === b[0] ? 0 : 1),
    distanceByDefinition(a.slice(1), b) + 1,
    distanceByDefinition(a, b.slice(1)) + 1,
  );
}

describe('suggestions', () => {
  test('the edit distance matches its definition', async () => {
    const word = fc.string({ unit: fc.constantFrom('a', 'b', 'c'), maxLength: 5 });
    await fc.assert(
      fc.property(word, word, (a, b) => {
        expect(editDistance(a, b)).toBe(distanceByDefinition(a, b));
      }),
      { numRuns: 60 },
    );
  });

  test('only typos and differences in case get a suggestion', () => {
    const known = ['nodeId', 'dataDir', 'client'];
    expect(closest('nodeid', known)).toBe('nodeId');
    expect(closest('dataDri', known)).toBe('dataDir');
    expect(closest('timeouts', known)).toBeUndefined();
    const ports = ['admin.serverAddress', 'admin.serverPort', 'clientPort'];
    expect(closest('adminPort', ports)).toBe('admin.serverPort');
    expect(closest('client_port', ports)).toBe('clientPort');
    expect(closest('peerPort', ports)).toBeUndefined();
    expect(suggestion('zzz', known)).toBe('expected one of nodeId, dataDir, client');
  });
});
