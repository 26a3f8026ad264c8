import { readdirSync, readFileSync, statSync } from 'node:fs';

/** Open file descriptors of this process; -1 where the system does not tell. */
export function openFileCount(): number {
  try {
    // Linux 6.2 and later knows without a list, which is long where there are many clients.
    return statSync('/proc/self/fd').size || readdirSync('/proc/self/fd').length;
  } catch {
    return -1;
  }
}

let limit: number | undefined;

/** How many this process may open; -1 where the system does not tell, or does not mind. */
export const openFileLimit = (): number => (limit ??= readLimit());

function readLimit(): number {
  try {
    const line = /^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'latin1'));
    return Number(line?.[1] ?? -1);
  } catch {
    return -1;
  }
}
