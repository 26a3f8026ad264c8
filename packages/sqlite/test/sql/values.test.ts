import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { callCodec, commandCodec, sqlVersionOf, statementCommand } from '../../src/sql/commands.ts';
import { openConnection } from '../../src/sql/connection.ts';
import type { SqlArguments, SqlInput, SqlParameters } from '../../src/types.ts';
import { codeOf, errorOf, Replica, temporaryFile } from './replica.ts';

describe('values', () => {
  it.each<[SqlInput, string, unknown]>([
    [1, 'real', 1],
    [1n, 'integer', 1],
    ['a\0b', 'text', 'a\0b'],
    [1.5, 'real', 1.5],
    [2 ** 53, 'real', 2 ** 53],
    [-Infinity, 'real', -Infinity],
    [true, 'integer', 1],
    [2n ** 53n - 1n, 'integer', Number.MAX_SAFE_INTEGER],
    [-(2n ** 63n), 'integer', -(2n ** 63n)],
    ['\uFEFFé😀', 'text', '\uFEFFé😀'],
    ['a\uD800', 'text', 'a\uFFFD'],
    [new Uint8Array(0), 'blob', Buffer.alloc(0)],
    [Uint8Array.of(1, 0, 2, 3).subarray(1, 3), 'blob', Buffer.of(0, 2)],
    [null, 'null', null],
  ])('binds %o as %s, in writes and queries', (value, type, returned) => {
    const replica = new Replica();
    const sql = 'SELECT typeof(?1), ?1';
    expect(replica.run(sql, value).rows).toStrictEqual([[type, returned]]);
    expect(replica.reader.execute(sql, [value]).rows).toStrictEqual([[type, returned]]);
  });

  it.each([
    [undefined, 'pass null'],
    [Number.NaN, 'NaN'],
    [new Date(0), 'toISOString'],
    [2n ** 63n, '64 bits'],
    [new Float64Array(1), 'an object'],
  ])('refuses the parameter %o', (value, hint) => {
    const error = errorOf(() => new Replica().run('SELECT ?', value as never));
    expect([error.code, error.message]).toEqual([
      'SQL_BAD_ARGUMENT',
      expect.stringContaining(hint),
    ]);
  });

  it('returns all of a text that has a NUL', () => {
    expect(new Replica().run("SELECT 'a' || char(0) || 'b'").rows).toEqual([['a\0b']]);
  });

  it('returns a column named __proto__ as an ordinary property', () => {
    const row = new Replica().reader.get("SELECT x'01' AS __proto__")!;
    expect(Object.entries(row)).toEqual([['__proto__', Buffer.of(1)]]);
    expect(Object.getPrototypeOf(row)).toBe(Object.prototype);
  });
});

describe('placeholders', () => {
  it.each<[string, SqlParameters]>([
    ["SELECT ?, /* ? */ ? WHERE '?' > ''", [1, 2]],
    ['SELECT ?2 - ?1, ?2', [1, 2]],
    ['SELECT $2 - $1, $2', [1, 2]],
    ['SELECT :a, @b * :a', { b: 2, a: 1, unused: 3 }],
    ['SELECT $__proto__, :é', JSON.parse('{ "__proto__": 1, "é": 2 }') as SqlParameters],
  ])('binds %s', (sql, params) => {
    const replica = new Replica();
    expect(replica.run(sql, params).rows).toEqual([[1, 2]]);
    expect(replica.reader.execute(sql, params).rows).toEqual([[1, 2]]);
  });

  it.each<[string, SqlArguments]>([
    ['SELECT ?', []],
    ['SELECT ?', [1, 2]],
    ['SELECT ?', [{ a: 1 }]],
    ['SELECT :a', [1]],
    ['SELECT :a', [{ b: 1 }]],
    ['SELECT ?, :a', [1, 2]],
    ['SELECT :a, @a', [{ a: 1 }]],
    ['SELECT ?2', [1, 2]],
  ])('refuses %s with %j', (sql, args) => {
    expect(codeOf(() => new Replica().run(sql, ...args))).toBe('SQL_BAD_ARGUMENT');
  });
});

describe('a reader', () => {
  it('sees only commits, and the columns of a new schema', () => {
    const replica = new Replica().exec('CREATE TABLE t (a)');
    replica.run('INSERT INTO t VALUES (1)');
    expect(replica.reader.all('SELECT * FROM t')).toEqual([]);
    replica.exec('ALTER TABLE t RENAME a TO b; ALTER TABLE t ADD c');
    expect(replica.reader.get('SELECT * FROM t')).toEqual({ b: 1, c: null });
  });

  it('has a connection that cannot write', () => {
    const file = temporaryFile();
    new Replica({}, file).exec('CREATE TABLE t (a)');
    const connection = openConnection(file, { readOnly: true });
    expect(codeOf(() => connection.exec('DROP TABLE t'))).toBe('SQLITE_READONLY');
    connection.close();
  });
});

describe('the command format', () => {
  it('decodes what it encodes', async () => {
    const value = fc.oneof(
      fc.constant(null),
      fc.double({ noNaN: true }),
      fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n),
      fc.string({ unit: 'grapheme' }),
      fc.uint8Array().map((bytes) => Buffer.from(bytes)),
    );
    const statements = fc.array(fc.record({ sql: fc.string(), values: fc.array(value) }));
    await fc.assert(
      fc.property(statements, (list) => {
        const command = {
          kind: 'statements',
          seed: Buffer.alloc(16, 7),
          statements: list,
        } as const;
        expect(commandCodec.decode(new Uint8Array(commandCodec.encode(command)))).toEqual(command);
      }),
    );
  });

  it("gives a whole number a tag of version 4 in the log, and the usual one in a script's call", () => {
    const command = statementCommand({ sql: 'SELECT ?', params: [2] });
    const [logged, sent] = [commandCodec.encode(command), callCodec.encode(command)];
    expect([logged.at(-9), sqlVersionOf(command), sent.at(-9)]).toEqual([5, 4, 1]);
    expect(callCodec.decode(sent)).toMatchObject({ statements: [{ values: [2] }] });
    expect(commandCodec.decode(sent)).toMatchObject({ statements: [{ values: [2n] }] });
  });

  it('keeps its bytes, and rejects other formats and truncated commands', () => {
    const command = statementCommand({ sql: 'SELECT ?', params: ['a'] });
    const bytes = Buffer.from(commandCodec.encode({ ...command, seed: new Uint8Array(16) }));
    expect(bytes.toString('hex')).toBe(
      `0101${'00'.repeat(16)}010000000800000053454c454354203f01000000030100000061`,
    );
    expect(() => commandCodec.decode(bytes.subarray(0, -1))).toThrow('truncated');
    expect(() => commandCodec.decode(bytes.fill(4, 0, 1))).toThrow('unknown format 4');
  });
});
