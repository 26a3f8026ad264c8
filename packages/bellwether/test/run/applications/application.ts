import type { Command } from '@bellwether/testbed';

/** A host and a port. */
export interface Address {
  readonly host: string;
  readonly port: number;
}

/** A third-party program, as the proof installs, starts and uses it. */
export interface Application {
  readonly name: string;
  /** For `--data`, relative to the working directory. */
  readonly folders: readonly string[];
  /** For `--ready`. Without it, the program does not speak HTTP. */
  readonly readyPath?: string;
  /** The names of SQLite files that its folders must have, among others. */
  readonly databases: readonly string[];
  /** Why it cannot be installed on this machine, if so. */
  readonly whyNot?: string | undefined;
  install(): Promise<Installation>;
  /** Does what an operator does once, such as creating an account. */
  setUp(address: Address): Promise<Client>;
}

export interface Installation {
  readonly version: string;
  /** Fills an empty working directory with the program's own files, but no data. */
  deploy(directory: string): void;
  /** What the operator runs once before the first start. */
  readonly preparation?: Command;
  commandFor(listenOn: Address): Command;
}

/** A method resolves only if the program has acknowledged the request. */
export interface Client {
  write(via: Address, key: string, value: string): Promise<void>;
  /** The values of all writes, by key. */
  readAll(via: Address): Promise<ReadonlyMap<string, string>>;
  /** Returns the name under which the program keeps it. */
  upload(via: Address, key: string, bytes: Buffer): Promise<string>;
  download(via: Address, name: string): Promise<Buffer>;
  /** Deletes writes and uploads, so that the data of an endurance run stays within a bound. */
  remove?(via: Address, keys: readonly string[], names: readonly string[]): Promise<void>;
  /** Starts the program's own upkeep of its files, which the failover then interrupts. */
  beforeFailover?(via: Address): Promise<void>;
  close?(): void;
}

/** A failure that a failover may cause. Any other is an error of the program. */
export class Unavailable extends Error {}
