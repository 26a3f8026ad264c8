import { describe, expect, it } from 'vitest';
import { problemInOptions, NO_OPTIONS, withDefaults, type KnownOptions } from '../src/options.ts';

interface Options {
  readonly acls?: readonly string[];
  readonly ttlMs?: number;
  readonly countMax?: number;
  readonly layout?: 'kazoo' | 'curator';
  readonly signal?: AbortSignal;
}
const KNOWN: KnownOptions<Options> = {
  acls: true,
  ttlMs: 'time',
  countMax: 'positive',
  layout: ['kazoo', 'curator'],
  signal: 'signal',
};
const ALL = 'acls, ttlMs, countMax, layout, signal';

describe('options', () => {
  it.each([
    NO_OPTIONS,
    {},
    { acls: ['x'], ttlMs: 5, countMax: 0.5, layout: 'kazoo', signal: new AbortController().signal },
    { acls: undefined, ttlMs: undefined, countMax: null, layout: undefined, signal: null },
    { ttlMs: -3, countMax: Infinity },
    { ttlMs: Infinity },
    Object.create({ acls: [] }),
  ])('%o are accepted', (given) => {
    expect(problemInOptions(given, KNOWN)).toBeUndefined();
  });

  it.each([
    [{ acl: [] }, 'unknown option "acl": did you mean "acls"?'],
    [{ ttl: 5 }, 'unknown option "ttl": did you mean "ttlMs"?'],
    [{ owner: undefined }, `unknown option "owner": expected one of ${ALL}`],
    [{ toString: 1 }, `unknown option "toString": expected one of ${ALL}`],
    [Object.create({ acl: [] }), 'unknown option "acl": did you mean "acls"?'],
    [null, `options must be an object with ${ALL}, not null`],
    [3, `options must be an object with ${ALL}, not a number`],
    [['acls'], `options must be an object with ${ALL}, not an array`],
    [() => undefined, `options must be an object with ${ALL}, not a function`],
    [{ ttlMs: NaN }, 'ttlMs is NaN: it must be a number of milliseconds, or Infinity'],
    [{ ttlMs: 'secret' }, 'ttlMs is a string: it must be a number of milliseconds, or Infinity'],
    [{ countMax: 0 }, 'countMax is 0: it must be a number above 0'],
    [{ layout: 'Curator' }, 'layout is "Curator": did you mean "curator"?'],
    [{ layout: true }, 'layout is a boolean: expected one of kazoo, curator'],
    [
      { signal: new AbortController() },
      'signal is an object: it must be an AbortSignal, such as the `signal` of an AbortController',
    ],
  ])('%o are rejected with a message', (given, sentence) => {
    expect(problemInOptions(given, KNOWN)).toBe(sentence);
  });

  it('have defaults, which only defined values replace', () => {
    const defaults = { a: 1, b: 2, c: 3 };
    const given = { a: 5, b: undefined, c: null as never, d: 'more' };
    expect(withDefaults(defaults, given)).toEqual({ a: 5, b: 2, c: 3, d: 'more' });
    expect(defaults).toEqual({ a: 1, b: 2, c: 3 });
  });
});
