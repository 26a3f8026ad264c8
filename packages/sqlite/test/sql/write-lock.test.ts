import { expect, it } from 'vitest';
import { type Command, commandCodec, type CommandOf } from '../../src/sql/command-codec.ts';
import { statementCommand } from '../../src/sql/commands.ts';
import { transactionId } from '../../src/sql/write-lock.ts';
import { isBlocked } from '../../src/sql/writer.ts';
import { Replica } from './replica.ts';

const LEASE_MS = 2000;
const INSERT = 'INSERT INTO t VALUES (?)';
const lock = (action: CommandOf<'lock'>['action']): Command => ({
  kind: 'lock',
  action,
  value: LEASE_MS,
});
const plain = (value: string) => statementCommand({ sql: INSERT, params: [value] });

function replay(after: number, value: string): CommandOf<'replay'> {
  const header = { seed: Buffer.alloc(16, value), timeMs: 5, areForeignKeysOff: false };
  const statements = [{ sql: INSERT, values: [value], hasFailed: false }];
  return { kind: 'replay', ...header, after, number: 0, statements };
}

/** Restarts after every entry, because the file alone must decide the next one. */
function newLog() {
  const replica = new Replica().exec('CREATE TABLE t (a UNIQUE)');
  const apply = (origin: number, command: Command, timeMs = 0): string => {
    const outcome = replica.writer.apply(command, {
      index: ++replica.index,
      term: 1,
      origin,
      timeMs,
    });
    replica.commit();
    replica.reopen();
    return outcome.ok ? 'done' : isBlocked(outcome) ? 'blocked' : 'failed';
  };
  return { replica, apply };
}

it("blocks another replica's writes until that replica has noticed", () => {
  const { replica, apply } = newLog();
  apply(1, lock('joinExclusive'));
  expect([apply(2, plain('a')), apply(1, plain('b'))]).toEqual(['blocked', 'done']);
  apply(1, lock('leave'));
  expect(apply(2, plain('c'))).toBe('blocked');
  apply(2, lock('joinShared'));
  expect([apply(2, plain('a')), apply(3, plain('d'))]).toEqual(['done', 'done']);
  expect(replica.values('SELECT a FROM t ORDER BY rowid')).toEqual(['b', 'a', 'd']);
});

it('blocks a write whose entry is later than its deadline, and those that follow it', () => {
  const { replica, apply } = newLog();
  // Format 3, the deadline 1000, and the script `INSERT INTO t VALUES (1)`.
  const stored = Buffer.from(
    `030000000000408f400102${'00'.repeat(16)}18000000494e5345525420494e544f20742056414c55455320283129`,
    'hex',
  );
  const command = commandCodec.decode(stored);
  expect(commandCodec.encode(command)).toEqual(stored);
  expect([apply(1, command, 1_001), apply(1, plain('a'), 1_001)]).toEqual(['blocked', 'blocked']);
  expect(apply(2, command, 1_000)).toBe('done');
  expect(replica.values('SELECT a FROM t')).toEqual([1]);
});

it('applies a transaction only on the state on which it was rehearsed', () => {
  const { replica, apply } = newLog();
  const idOf = ({ seed, after }: CommandOf<'replay'>) => transactionId(seed, after);
  apply(1, lock('joinExclusive'));
  const first = replay(replica.index, 'a');
  const failing = replay(idOf(first), 'a');
  const entries = [first, first, failing, replay(idOf(failing), 'b'), replay(idOf(first), 'c')];
  expect(entries.map((it) => apply(1, it))).toEqual([
    'done',
    'blocked',
    'failed',
    'blocked',
    'done',
  ]);
  apply(1, lock('joinExclusive'));
  expect(apply(1, plain('a'))).toBe('failed');
  expect(apply(1, replay(idOf(entries[4]!), 'e'))).toBe('blocked');
});

it('passes the lock on when a lease has run out, and then ignores the former holder', () => {
  const { replica, apply } = newLog();
  const holder = () => replica.writer.lock.queue[0]?.origin;
  apply(1, lock('joinExclusive'));
  const late = replay(replica.index, 'a');
  apply(1, lock('renew'), 500);
  apply(2, lock('joinExclusive'), 500 + LEASE_MS);
  expect(holder()).toBe(1);
  apply(2, lock('renew'), 501 + LEASE_MS);
  expect([holder(), apply(1, late)]).toEqual([2, 'blocked']);
  apply(2, lock('leave'));
  apply(1, lock('joinExclusive'));
  expect([holder(), apply(1, late)]).toEqual([1, 'blocked']);
});

it('keeps the bytes of format 2, and the ids of its transactions', () => {
  const step = { sql: 'S', values: [null], hasFailed: false };
  const statements = [step, { ...step, hasFailed: true }];
  const fixtures: [Command, string][] = [
    [lock('leave'), '01 08 03 0000000000409f40'],
    [
      { ...replay(2, 'a'), statements },
      `02 06 0000000000001440 ${'61'.repeat(16)} 0000000000000040 00 00000000 02000000
       00 00000000 0100000053 01000000 00  01 00000000 01000000 00`,
    ],
  ];
  for (const [command, hex] of fixtures) {
    const bytes = Buffer.from(hex.replace(/\s/g, ''), 'hex');
    expect([commandCodec.encode(command), commandCodec.decode(bytes)]).toEqual([bytes, command]);
  }
  expect(transactionId(Buffer.alloc(16, 'a'), -2)).toBe(-0x616161616164);
});
