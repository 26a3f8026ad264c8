import { homedir } from 'node:os';
import { join } from 'node:path';

/**
 * The directory that holds the default state directories of `bellwether run`. Undefined for a user
 * without a home directory.
 */
export function stateHomeOf(environment: NodeJS.ProcessEnv): string | undefined {
  const { STATE_DIRECTORY: ofUnit, XDG_STATE_HOME: ofUser } = environment;
  try {
    const base = ofUnit?.split(':')[0] || ofUser || join(homedir(), '.local', 'state');
    return join(base, 'bellwether');
  } catch {
    return undefined;
  }
}
