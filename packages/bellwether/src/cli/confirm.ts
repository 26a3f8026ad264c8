import { createInterface } from 'node:readline';
import { EXIT_USAGE } from '../common/exit-codes.ts';
import { UserError } from '../common/user-error.ts';

export const UNCHANGED = 'Nothing was changed.';

/**
 * Asks for confirmation on the terminal.
 *
 * @param action completes "add --yes to ..."
 * @throws UserError unless the answer is "yes"
 */
export async function confirm(action: string, { json }: { readonly json: boolean }): Promise<void> {
  if (json || !process.stdin.isTTY) {
    throw new UserError(`add --yes to ${action}. ${UNCHANGED}`, EXIT_USAGE);
  }
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  const answer = await new Promise<string>((resolve) => {
    lines.on('close', () => resolve(''));
    lines.question(`${action.charAt(0).toUpperCase()}${action.slice(1)}? Type "yes": `, resolve);
  });
  lines.close();
  if (answer.trim().toLowerCase() !== 'yes') throw new UserError(UNCHANGED);
}
