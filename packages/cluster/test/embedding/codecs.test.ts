import { runInNewContext } from 'node:vm';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  jsonCodec,
  jsonRestore,
  jsonSnapshot,
  valueCodec,
  valueRestore,
  valueSnapshot,
} from '../../src/shared/codecs.ts';
import { type Dialect, jsonDialect, valueDialect } from '../../src/shared/codecs/dialects.ts';
import { withoutMarks } from '../../src/shared/codecs/format.ts';
import { encodeValue } from '../../src/shared/codecs/writer.ts';
import { LIMITS } from '../../src/shared/limits.ts';

const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text);
const textOf = (chunks: Iterable<Uint8Array>): string => Buffer.concat([...chunks]).toString();

function restored(chunks: Iterable<Uint8Array>, restore = valueRestore): unknown {
  let state: unknown = 'onState was not called';
  const sink = restore((value) => (state = value));
  for (const chunk of chunks) sink.write(chunk);
  sink.end();
  return state;
}

/** How the released `jsonRestore` reads a snapshot. */
function restoredByRelease(chunks: Iterable<Uint8Array>): unknown {
  return JSON.parse([...chunks].map((chunk) => new TextDecoder().decode(chunk)).join(''));
}

function chunksOf(value: unknown, dialect: Dialect, chunkChars: number): readonly Uint8Array[] {
  return encodeValue(value, { dialect, chunkChars, helper: 'test', root: 'state' }).chunks;
}

function* cut(bytes: Uint8Array, size: number): Generator<Uint8Array> {
  for (let start = 0; start < bytes.length; start += size)
    yield bytes.subarray(start, start + size);
}

/** A form in which `toEqual` also compares order, prototypes and `__proto__` keys. */
function exactly(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  const prototype = Object.getPrototypeOf(value) as object | null;
  const name = prototype?.constructor.name;
  if (value instanceof Date) return [name, value.getTime()];
  const parts = Symbol.iterator in value ? [...(value as unknown[])] : Object.entries(value);
  return [name, parts.map(exactly)];
}

const awkward = fc.constantFrom('"', '\\', '\n', '\ufeff', '😀', '\ud83d', 'é', 'u', ']', '{', '~');
const text = fc.oneof(
  fc.string({ unit: awkward, maxLength: 30 }),
  fc.string({ unit: 'binary' }),
  fc.constantFrom('__proto__', 'constructor', 'toJSON', 'Map[1,2]', '7'),
);
const jsonScalar = fc.oneof(
  text,
  fc.boolean(),
  fc.constant(null),
  fc.double({ noNaN: true, noDefaultInfinity: true }).map((number) => number + 0),
);
const { json, value } = fc.letrec((tie) => {
  const list = (of: string) => fc.array(tie(of), { maxLength: 4 });
  const object = (of: string) =>
    fc.array(fc.tuple(text, tie(of)), { maxLength: 4 }).map((pairs) => Object.fromEntries(pairs));
  return {
    json: fc.oneof({ maxDepth: 4 }, jsonScalar, list('json'), object('json')),
    value: fc.oneof(
      { maxDepth: 4 },
      fc.oneof(jsonScalar, fc.constantFrom(undefined, NaN, -0, Infinity, -Infinity)),
      fc.oneof(fc.bigInt(), fc.date(), fc.uint8Array()),
      fc.uint8Array().map((bytes) => Buffer.from(bytes)),
      list('value'),
      list('value').map((items) => new Set(items)),
      fc.array(fc.tuple(tie('value'), tie('value')), { maxLength: 3 }).map((all) => new Map(all)),
      object('value'),
      object('value').map((fields) => Object.setPrototypeOf(fields, null)),
    ),
  };
});
const size = fc.integer({ min: 1, max: 200 });
const RUNS = { numRuns: 500 };

class Point {
  x = 1;
  readonly describe = (): string => `at ${this.x}`;
}
class Hidden {
  readonly #items = [1];
  get size(): number {
    return this.#items.length;
  }
}
class Registry extends Map {}
const circular: { children: unknown[] } = { children: [] };
circular.children.push({ parent: circular });
const sparse: unknown[] = [1];
sparse[2] = 3;

/** Neither pair of helpers can keep these. */
const REFUSED: readonly (readonly [string, unknown])[] = [
  ['a function', () => 1],
  ['a symbol', Symbol('s')],
  ['an object with the key Symbol(s)', { [Symbol('s')]: 1 }],
  ['an array with an empty slot at index 1', sparse],
  ['an instance of Array with the extra property "anna"', Object.assign([], { anna: 1 })],
  ['an instance of Array with the extra property "a"', Object.assign(Array(99).fill(0), { a: 1 })],
  ['an instance of Hidden', new Hidden()],
  ['an instance of Registry', new Registry()],
  ['an instance of Float64Array', new Float64Array(1)],
  ['an instance of ArrayBuffer', new ArrayBuffer(1)],
  ['an instance of RegExp', /a/],
  ['an instance of Error', Object.assign(new Error('lost'), { code: 1 })],
  ['an instance of WeakMap', new WeakMap()],
  ['an instance of Promise', Promise.resolve()],
];

describe('the value helpers', () => {
  it('restore a state exactly, wherever its chunks are cut', async () => {
    const property = fc.property(value, size, size, (state, chunkChars, cutBytes) => {
      const chunks = chunksOf(state, valueDialect, chunkChars);
      expect(exactly(restored(chunks))).toEqual(exactly(state));
      expect(exactly(restored(cut(Buffer.concat(chunks), cutBytes)))).toEqual(exactly(state));
    });
    await fc.assert(property, RUNS);
  });

  it('decode a command exactly, and encode the copy to the same bytes', async () => {
    const codec = valueCodec();
    const property = fc.property(value, (command) => {
      const bytes = codec.encode(command);
      expect(exactly(codec.decode(bytes))).toEqual(exactly(command));
      expect(textOf([codec.encode(codec.decode(bytes))])).toBe(textOf([bytes]));
    });
    await fc.assert(property, RUNS);
  });

  it('write plain JSON as JSON.stringify does', async () => {
    const property = fc.property(json, (plain) => {
      expect(textOf([valueCodec().encode(plain)])).toBe(JSON.stringify(plain));
      expect(textOf(valueSnapshot(plain))).toBe(JSON.stringify(plain));
    });
    await fc.assert(property, RUNS);
  });

  it('keep the format that is on disk', () => {
    const state = new Map<unknown, unknown>([
      [1n, new Set([new Date(5), undefined, NaN, [-0], -Infinity])],
      [Uint8Array.of(1, 2, 3), Object.assign(Object.create(null), { a: Buffer.of(4) })],
    ]);
    const expected =
      'Map[BigInt["1"],Set[Date[5],undefined,NaN,[-0],-Infinity],' +
      'Uint8Array["AQID"],NullPrototype{"a":Buffer["BA=="]}]';
    expect(textOf(valueSnapshot(state))).toBe(expected);
    expect(textOf([valueCodec().encode(state)])).toBe(`~${expected}`);
  });

  it('accept values from another realm', () => {
    const source = '({ a: [new Map([[1, new Set([new Date(2)])]]), Uint8Array.of(3), { b: [] }] })';
    expect(restored(valueSnapshot(runInNewContext(source)))).toStrictEqual({
      a: [new Map([[1, new Set([new Date(2)])]]), Uint8Array.of(3), { b: [] }],
    });
    expect(() => jsonSnapshot(runInNewContext(source))).toThrow('state.a[0], which is a Map');
  });

  it('write only the viewed part of a buffer', () => {
    const view = Uint8Array.of(1, 2, 3, 4).subarray(1, 3);
    expect(restored(valueSnapshot(view))).toStrictEqual(Uint8Array.of(2, 3));
  });

  it.each<readonly [string, unknown]>([
    ...REFUSED,
    ['an instance of Point', new Point()],
    ['an instance of URL', new URL('http://localhost')],
    ['an instance of Map with the extra property "a"', Object.assign(new Map(), { a: 1 })],
  ])('refuse %s, with its path', (what, refused) => {
    const state = { users: new Map([['anna', { 'last seen': [refused] }]]) };
    const path = '.users.get("anna")["last seen"][0]';
    expect(() => valueSnapshot(state)).toThrow(`cannot encode state${path}, which is ${what}`);
    expect(() => valueCodec().encode(state)).toThrow(`command${path}, which is ${what}`);
  });

  it('name positions in a Set and among the keys of a Map', () => {
    const state = new Set([1, new Map([[/a/, 1]])]);
    expect(() => valueSnapshot(state)).toThrow('state.values()[1].keys()[0], which');
  });
});

describe('the json helpers', () => {
  it('write chunks that the released jsonRestore reads', async () => {
    const property = fc.property(json, size, (state, chunkChars) => {
      const chunks = chunksOf(state, jsonDialect, chunkChars);
      expect(exactly(restoredByRelease(chunks))).toEqual(exactly(state));
    });
    await fc.assert(property, RUNS);
  });

  it('read any JSON text, wherever it is cut', async () => {
    const property = fc.property(json, size, fc.nat(2), (state, cutBytes, indent) => {
      const bytes = bytesOf(JSON.stringify(state, undefined, indent));
      expect(exactly(restored(cut(bytes, cutBytes), jsonRestore))).toEqual(exactly(state));
    });
    await fc.assert(property, RUNS);
  });

  it.each<[string, unknown]>([
    ['undefined properties', { a: undefined, b: 1, c: undefined }],
    ['a Date, a Buffer and a URL', [new Date(0), Buffer.of(1), new URL('http://localhost')]],
    ['toJSON with its key', { a: [{ toJSON: (key: string) => key }], b: { toJSON() {} } }],
    ['a Map with toJSON', Object.assign(new Map(), { toJSON: () => [[1, 2]] })],
    ['an instance with public fields', { at: new Point() }],
    ['an object without a prototype', Object.assign(Object.create(null), { a: 1 })],
    ['boxed primitives and -0', [Object(1), Object('a'), Object(false), -0]],
  ])('write %s as JSON.stringify does', (_, accepted) => {
    expect(textOf(jsonSnapshot(accepted))).toBe(JSON.stringify(accepted));
    expect(textOf([jsonCodec().encode(accepted)])).toBe(JSON.stringify(accepted));
  });

  it.each<readonly [string, unknown]>([
    ['a Map', new Map([[1, 2]])],
    ['a Set', new Set()],
    ['a Uint8Array', Uint8Array.of(1)],
    ['a BigInt', 1n],
    ['NaN', NaN],
    ['-Infinity', -Infinity],
    ['undefined', undefined],
    ['an invalid Date', new Date(NaN)],
  ])('refuse %s, and name the helpers that keep it', (what, refused) => {
    const message = `, which is ${what}: use valueCodec(), valueSnapshot() and valueRestore()`;
    expect(() => jsonSnapshot(refused)).toThrow(`jsonSnapshot() cannot encode state${message}`);
    expect(() => jsonCodec().encode({ a: [refused] })).toThrow(`command.a[0]${message}`);
  });

  it.each(REFUSED)('refuse %s, with its path', (what, refused) => {
    expect(() => jsonSnapshot({ a: refused })).toThrow(`state.a, which is ${what}`);
  });

  it('read what the value helpers wrote, so that a cluster can switch node by node', () => {
    const state = new Map([['anna', 1n]]);
    expect(jsonCodec().decode(valueCodec().encode(state))).toEqual(state);
    expect(restored(valueSnapshot(state), jsonRestore)).toEqual(state);
  });
});

describe.each([
  ['valueSnapshot', valueSnapshot],
  ['jsonSnapshot', jsonSnapshot],
])('%s', (_, snapshot) => {
  it('cuts large arrays, objects, keys and strings into bounded chunks', () => {
    const long = '\u0001€😀'.repeat(100_000);
    const list = Array.from({ length: 30_000 }, (_, id) => ({ id, name: `€${id}` }));
    const table = Object.fromEntries(list.map(({ id, name }) => [name, id]));
    const state = { nested: { list, table, [long]: long } };
    const chunks = [...snapshot(state)];
    const longest = Math.max(...chunks.map((chunk) => chunk.length));
    expect(longest).toBeLessThan(LIMITS.snapshotChunkBytesMax);
    expect(textOf(chunks) === JSON.stringify(state)).toBe(true);
    expect(JSON.stringify(restored(chunks)) === JSON.stringify(state)).toBe(true);
  });

  it('captures the state at the call', () => {
    const state = Array.from({ length: 50_000 }, () => 1);
    const chunks = snapshot(state);
    state.fill(2);
    expect(new Set(restored(chunks) as number[])).toEqual(new Set([1]));
  });

  it('handles nesting deeper than the call stack', () => {
    const nested = '['.repeat(20_000) + ']'.repeat(20_000);
    expect(textOf(snapshot(restored([bytesOf(nested)]))) === nested).toBe(true);
  });

  it('restores an object that occurs twice as one, and as copies in a JSON parser', () => {
    const user = { name: 'anna', tags: ['a'] };
    const state = { list: [user], byName: { anna: user }, tags: user.tags };
    const { list, byName, tags } = restored(snapshot(state)) as typeof state;
    expect(byName.anna).toBe(list[0]);
    expect(tags).toBe(byName.anna.tags);
    expect(restoredByRelease(snapshot(state))).toEqual(state);
  });
});

describe('shared objects', () => {
  type Container = unknown[] | Set<unknown> | Map<unknown, unknown> | Record<string, unknown>;
  const KINDS = [() => [], () => ({}), () => new Set(), () => new Map(), () => Object.create(null)];

  function link(from: Container, to: unknown, at: number): void {
    if (Array.isArray(from)) from.push(to);
    else if (from instanceof Set) from.add(to);
    else if (from instanceof Map) from.set(at % 2 === 0 ? to : at, to);
    else from[`k${at}`] = to;
  }

  /** Like `exactly`, with the number of each object that has occurred before. */
  function graphOf(node: unknown, seen = new Map<unknown, number>()): unknown {
    if (typeof node !== 'object' || node === null) return node;
    if (seen.has(node)) return `#${seen.get(node)}`;
    seen.set(node, seen.size);
    if (node instanceof Date || node instanceof Uint8Array) return exactly(node);
    const parts = node instanceof Map ? [...node].flat() : node instanceof Set ? [...node] : node;
    return [
      Object.getPrototypeOf(node)?.constructor.name,
      Object.entries(parts).map(([key, it]) => [key, graphOf(it, seen)]),
    ];
  }

  it('keep any graph, wherever its chunks are cut', async () => {
    const kinds = fc.array(fc.nat(KINDS.length - 1), { minLength: 1, maxLength: 6 });
    const links = fc.array(fc.tuple(fc.nat(), fc.nat()), { maxLength: 14 });
    const property = fc.property(kinds, links, size, (chosen, edges, cutBytes) => {
      const nodes = chosen.map((kind) => KINDS[kind]!() as Container);
      const targets = [...nodes, new Date(1), Buffer.of(2), '\r\t'];
      for (const [at, [from, to]] of edges.entries())
        link(nodes[from % nodes.length]!, targets[to % targets.length], at);
      const bytes = Buffer.concat([...valueSnapshot(nodes[0])]);
      expect(graphOf(restored(cut(bytes, cutBytes)))).toEqual(graphOf(nodes[0]));
    });
    await fc.assert(property, RUNS);
  });

  it('keep format 2 as it is on disk', () => {
    const [leaf, root] = [{ a: 1 }, [] as unknown[]];
    root.push(leaf, leaf, root, leaf);
    const [zero, one] = ['\r\t\r', '\r\n\r'];
    const stored = `\r\r\t\n\r\r\n\t${zero}[${one}{"a":1},${one}{"a":1},${zero}Reference,${one}Reference]`;
    expect(textOf(valueSnapshot(root))).toBe(stored);
    expect(graphOf(restored([bytesOf(stored)]))).toEqual(graphOf(root));
    expect(() => restored([bytesOf('[Reference]')])).toThrow('unexpected');
  });

  it('are not copied without limit', () => {
    let state: unknown[] = ['x'.repeat(100_000)];
    for (let depth = 0; depth < 50; depth++) state = [state, state];
    const [first, second] = restored(valueSnapshot(state)) as unknown[];
    expect(first === second).toBe(true);
  });

  it('do not make equal states differ in a comparison', () => {
    const item = { a: 1 };
    expect(textOf(withoutMarks(valueSnapshot([item, item])))).toBe('[{"a":1},{"a":1}]');
  });

  it('must not form a cycle in JSON or in a command', () => {
    const message = '.children[0].parent, which is a circular';
    expect(() => jsonSnapshot(circular)).toThrow(`state${message}`);
    expect(() => valueCodec().encode(circular)).toThrow(`command${message}`);
  });
});

describe('valueRestore', () => {
  it('passes the parsed value through `read`', () => {
    const states: unknown[] = [];
    const sink = valueRestore((state) => states.push(state), String);
    sink.write(bytesOf('12'));
    sink.end();
    expect(states).toEqual(['12']);
  });

  const DAMAGED = ['', '[1', '"a', '[1,]', '[1 2]', '{"a"}', '{"a":}', '{1:2}', '[1}', '1 2', '01'];
  it.each([...DAMAGED, 'Map[1]', 'Other[]', 'constructor[]', '\u0000'])('refuses %j', (damaged) => {
    expect(() => restored([bytesOf(damaged)])).toThrow(SyntaxError);
    expect(() => restored(cut(bytesOf(damaged), 1))).toThrow(SyntaxError);
  });
});
