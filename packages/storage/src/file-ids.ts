import { fstatSync, statSync, type BigIntStats } from 'node:fs';
import { isMissing } from './errors.ts';

const idIn = ({ dev, ino }: BigIntStats): string => `${dev}:${ino}`;

export const idOfDescriptor = (descriptor: number): string =>
  idIn(fstatSync(descriptor, { bigint: true }));

/** Returns undefined if nothing has this name. @throws system errors */
export function idOfPath(path: string): string | undefined {
  try {
    const stats = statSync(path, { bigint: true, throwIfNoEntry: false });
    return stats && idIn(stats);
  } catch (error) {
    if (isMissing(error)) return undefined;
    throw error;
  }
}
