import { checkLinearizability, type Operation } from '@bellwether/simulator/oracle';
import { BANK, type Input, type Output } from './model.ts';

export type BankOperation = Operation<Input, Output>;

/**
 * Returns what is wrong with one bank's history, if anything.
 *
 * @param stored the bank's transfers at the end, which decide those that had no response
 */
export function problemInHistory(
  history: readonly BankOperation[],
  stored: readonly { readonly id: number; readonly number: number }[],
): string | undefined {
  const numbers = new Map(stored.map(({ id, number }) => [id, number]));
  if (numbers.size < stored.length) return 'a transfer was executed twice';
  const decided = history.flatMap((operation) => {
    if (operation.output !== undefined) return [operation];
    const output = operation.input === 'read' ? undefined : numbers.get(operation.input.id);
    return output === undefined ? [] : [{ ...operation, output, endedMs: Number.MAX_VALUE }];
  });
  const result = checkLinearizability(BANK, decided);
  if (result.verdict === 'linearizable') return undefined;
  if (result.verdict === 'undecided') return 'the linearizability check did not finish';
  return `not linearizable: none of ${JSON.stringify(result.stuck)} can follow ${result.longest.length} operations`;
}
