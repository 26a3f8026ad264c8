import { Replica, type Command } from '@bellwether/testbed';
import { onTestFinished } from 'vitest';
import type { JoinOptions } from '../../../src/app/options.ts';

interface Tasks {
  join(options: JoinOptions): void;
  /** Increments a counter, and returns its value. */
  count(): number;
  warnings(): string;
}

export type Program = Replica<Tasks>;

export const SECRET = 'a secret of enough characters';

const urlOf = (path: string): string => JSON.stringify(new URL(path, import.meta.url).href);

/** The source of a replica that runs from any folder. */
export const PROGRAM = `
  import { joinCluster } from ${urlOf('../../../dist/index.js')};
  import { serveTasks } from ${urlOf('../../../../testbed/dist/tasks.js')};
  const lines = [];
  const keep = (...parts) => lines.push(parts.join(' '));
  const log = { debug() {}, info() {}, warn: keep, error: keep };
  let app;
  serveTasks({
    join: async (options) => void (app = await joinCluster({ dataDir: ':memory:',  ...options, log })),
    count: () => app.counter('calls').add(),
    warnings: () => lines.join('\\n'),
  });`;

export function startProgram(command: Command, environment: NodeJS.ProcessEnv = {}): Program {
  const program = new Replica<Tasks>(command, {
    name: 'replica',
    environment: { BELLWETHER_DNS: undefined, ...environment },
  });
  program.start();
  onTestFinished(() => program.kill());
  return program;
}

/** The replicas of one cluster return consecutive numbers. */
export async function countOnEach(programs: readonly Program[]): Promise<number[]> {
  const counts: number[] = [];
  for (const program of programs) counts.push(await program.ask('count'));
  return counts;
}
