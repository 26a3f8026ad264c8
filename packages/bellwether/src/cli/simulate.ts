import { spawn } from 'node:child_process';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { UserError } from '../common/user-error.ts';

const SIMULATOR = '@bellwether/simulator';

/**
 * Runs the simulator's command. It is a separate package, since a server does not need it.
 *
 * @param args passed on unchanged
 * @param places files from which to resolve the package, in order
 * @returns the simulator's exit code
 * @throws UserError if it is not installed
 */
export function simulate(
  args: readonly string[],
  places: readonly string[] = [join(process.cwd(), 'package.json'), import.meta.url],
): Promise<number> {
  const command = places.map(commandSeenFrom).find((found) => found !== undefined);
  if (command === undefined) {
    throw new UserError(
      `The simulator is a separate package and is not installed: npm install --save-dev ${SIMULATOR}`,
    );
  }
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, [command, ...args], { stdio: 'inherit' });
    child.once('error', reject);
    // Ctrl-C reaches both processes, but SIGTERM has to be forwarded.
    const end = (signal: NodeJS.Signals): void => void child.kill(signal);
    process.once('SIGTERM', end);
    child.once('close', (code) => {
      process.off('SIGTERM', end);
      resolve(code ?? 1);
    });
  });
}

function commandSeenFrom(file: string): string | undefined {
  try {
    return createRequire(file).resolve(`${SIMULATOR}/command`);
  } catch {
    return undefined;
  }
}
