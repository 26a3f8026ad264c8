import { randomInt } from 'node:crypto';

/** Returns a random number that distinguishes this run of the node from earlier ones. */
export const newIncarnation = (): number => randomInt(1, 2 ** 32 - 1);
