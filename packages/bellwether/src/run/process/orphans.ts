/* The id of a start names its supervisor, so that a later one can recognize what that has left. */
import { randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import { sleep } from '@bellwether/basics';
import { MARK_DESCRIPTOR, processTree } from './process-tree.ts';

const ATTEMPTS = 100;
const PAUSE_MS = 10;

/** A pid means something only in its namespace. */
const namespace = (): string => fs.readlinkSync('/proc/self/ns/pid').replace(/\D/g, '');

export const newRunId = (): string =>
  `${namespace()}-${process.pid}-${randomBytes(8).toString('hex')}`;

/** Kills the programs whose supervisor and guard were killed together. Returns their pids. */
export async function killOrphans(): Promise<readonly number[]> {
  const pattern = new RegExp(`BELLWETHER_RUN_ID=(${namespace()}-(\\d+)-\\w+)`);
  const ids = fs.readdirSync('/proc').flatMap((name) => {
    const [, id, supervisor] = pattern.exec(Number(name) ? environmentOf(name) : '') ?? [];
    return id === undefined || exists(Number(supervisor)) ? [] : [id];
  });
  // A shell that such a program has opened may have started this supervisor.
  const killed = new Set<number>();
  for (const id of new Set(ids)) {
    if (id === process.env['BELLWETHER_RUN_ID']) continue;
    const tree = processTree(fs);
    for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
      const pids = tree.signal({ id, descriptor: MARK_DESCRIPTOR, supervisor: 0 }, 'SIGKILL');
      if (pids.length === 0) break;
      for (const pid of pids) killed.add(pid);
      await sleep(PAUSE_MS);
    }
  }
  return [...killed];
}

function environmentOf(pid: string): string {
  try {
    return fs.readFileSync(`/proc/${pid}/environ`, 'latin1');
  } catch {
    return '';
  }
}

/** Also true for another user's process, which /proc may hide. */
function exists(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'ESRCH';
  }
}
