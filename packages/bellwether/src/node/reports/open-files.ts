import { readdirSync, readFileSync, statSync } from 'node:fs';

/** The number of open file descriptors; -1 if the system does not report it. */
export function openFileCount(): number {
  try {
    // Linux 6.2 and later report the count as the size, which avoids listing one entry per client.
    return statSync('/proc/self/fd').size || readdirSync('/proc/self/fd').length;
  } catch {
    return -1;
  }
}

let limit: number | undefined;

/** The limit on open file descriptors; -1 if it is unknown or unlimited. */
export const openFileLimit = (): number => (limit ??= readLimit());

function readLimit(): number {
  try {
    const line = /^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'latin1'));
    return Number(line?.[1] ?? -1);
  } catch {
    return -1;
  }
}
