/** The first parts of a transaction that is too large for one entry wait in `_bellwether_meta`. */
import { SqlError } from '../errors.ts';
import { commandCodec, type CommandOf, type LoggedStep } from './command-codec.ts';
import type { Meta } from './meta.ts';
import { transactionId } from './write-lock.ts';

const PREFIX = 'part ';

const keyOf = (seed: Uint8Array, number: number): string =>
  `${PREFIX}${transactionId(seed, 0)} ${number}`;

export function storePart(meta: Meta, part: CommandOf<'part'>): void {
  // Only the lock's holder can add parts, so any others were abandoned.
  if (part.number === 0) meta.deleteAll(PREFIX);
  meta.set(keyOf(part.seed, part.number), commandCodec.encode(part));
}

/** Yields all steps of a transaction, and deletes its parts. */
export function* takeSteps(meta: Meta, replay: CommandOf<'replay'>): Generator<LoggedStep> {
  for (let number = 0; number < replay.number; number++) {
    const bytes = meta.get(keyOf(replay.seed, number));
    if (bytes === undefined) {
      throw new SqlError('TRANSACTION_CONFLICT', 'a part of the transaction was skipped');
    }
    yield* (commandCodec.decode(bytes as Uint8Array) as CommandOf<'part'>).statements;
  }
  yield* replay.statements;
  if (replay.number > 0) meta.deleteAll(PREFIX);
}
