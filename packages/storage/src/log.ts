import type { LogStore } from './log-store.ts';

/** The log as the consensus uses it: a LogStore, or one group's part of a SharedLog. */
export type Log = Omit<LogStore, 'recovery' | 'hasUnwritten'>;
