import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Command } from './commands.ts';
import { removeDirectory } from './directories.ts';
import { findPortsInARow } from './ensemble-layout.ts';
import { onExit } from './leftovers.ts';
import { Replica, type ReplicaOptions } from './replica.ts';
import type { TaskTable } from './tasks.ts';

const PORTS_EACH = 3;

/** The argument of a member's task `open`. The two ports after each peer's are free too. */
export interface MemberPlace {
  readonly id: number;
  readonly peers: readonly { readonly id: number; readonly host: string; readonly port: number }[];
  readonly dataDir: string;
}

type MemberTasks<Tasks> = TaskTable<Tasks> & { open(place: MemberPlace): Promise<void> };

/** A replica with its place in a cluster on loopback. */
export class Member<Tasks extends MemberTasks<Tasks>> extends Replica<Tasks> {
  readonly place: MemberPlace;

  constructor(place: MemberPlace, command: Command, options: ReplicaOptions) {
    super(command, options);
    this.place = place;
  }

  /** Starts the process, and runs its task `open`. */
  async open(): Promise<void> {
    this.start();
    await this.ask('open', ...([this.place] as Parameters<Tasks['open']>));
  }
}

export interface ReplicaSet<Tasks extends MemberTasks<Tasks>> {
  /** In the order of their ids, from 1. */
  readonly all: readonly Member<Tasks>[];
  /** The temporary directory that contains their data directories. */
  readonly directory: string;
}

export interface ReplicaSetOptions {
  readonly program: URL;
  readonly args?: readonly string[];
  /** Default: 3. */
  readonly count?: number;
  /** Variables in addition to NODE_ENV=production. */
  readonly environment?: NodeJS.ProcessEnv;
  /** Where the temporary directory is made. */
  readonly parentDirectory?: string;
}

/** Runs `work` on open replicas, then removes them. Rejects if one exits by itself. */
export async function withReplicas<Tasks extends MemberTasks<Tasks>, Result>(
  options: ReplicaSetOptions,
  work: (replicas: ReplicaSet<Tasks>) => Promise<Result>,
): Promise<Result> {
  const { program, args = [], count = 3, parentDirectory = tmpdir() } = options;
  const command = [process.execPath, ...process.execArgv, fileURLToPath(program), ...args] as const;
  const environment = { NODE_ENV: 'production', ...options.environment };
  const ports = await findPortsInARow(count * PORTS_EACH);
  const ids = Array.from({ length: count }, (_, at) => at + 1);
  const peers = ids.map((id, at) => ({ id, host: '127.0.0.1', port: ports[at * PORTS_EACH]! }));
  const directory = mkdtempSync(join(parentDirectory, 'bellwether-replica-set-'));
  const cleanUp = onExit(() => removeDirectory(directory));
  let onProblem: (text: string) => void;
  const failure = new Promise<never>((_, reject) => (onProblem = (it) => reject(new Error(it))));
  const all = ids.map((id) => {
    const place = { id, peers, dataDir: join(directory, String(id)) };
    return new Member<Tasks>(place, command, { name: `replica ${id}`, environment, onProblem });
  });
  try {
    const opened = Promise.all(all.map((member) => member.open()));
    return await Promise.race([failure, opened.then(() => work({ all, directory }))]);
  } finally {
    await Promise.all(all.map((member) => member.kill()));
    cleanUp();
  }
}
