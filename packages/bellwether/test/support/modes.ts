import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** Files and directories below `directory` that grant anything to group or others, with modes. */
export function notPrivateBelow(directory: string): readonly string[] {
  // Windows has ACLs instead.
  if (process.platform === 'win32') return [];
  return readdirSync(directory, { recursive: true, encoding: 'utf8' }).flatMap((name) => {
    const mode = (statSync(join(directory, name), { throwIfNoEntry: false })?.mode ?? 0) & 0o777;
    return (mode & 0o077) === 0 ? [] : [`${name} ${mode.toString(8)}`];
  });
}
