import type { System } from '../ensemble.ts';

/** The timeout of sessions, leases and locks in all systems. */
export const TTL_MS = 10_000;

export type Undo = () => Promise<unknown>;

/** The measured operations, implemented once per client library. */
export interface Coordination {
  /** Waits for the lock. */
  lock(name: string): Promise<Undo>;
  /** Waits until this client leads. */
  elect(name: string): Promise<Undo>;
  /** Creates an entry that disappears with the client. */
  register(name: string): Promise<Undo>;
  /** Watches a value. @returns a function that changes it */
  watch(name: string, onChange: () => void): Promise<() => Promise<unknown>>;
  close(): Promise<void> | void;
}

/** A system, with its usual Node.js client. */
export interface Rival {
  readonly system: System;
  /** The number of server processes. */
  readonly servers: number;
  readonly client: string;
  connect(hosts: readonly string[]): Promise<Coordination>;
}
