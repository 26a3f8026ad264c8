import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { UserError } from '../../common/user-error.ts';
import { readPids } from './data-directory.ts';
import type { DevNode } from './dev-layout.ts';

/**
 * Nodes stop on their own after their `bellwether dev` is killed. This is how long to wait for
 * them.
 */
const WAIT_MS_MAX = 5_000;
const POLL_MS = 50;

/**
 * Waits for the processes of an earlier run to exit; two processes would corrupt the same data.
 *
 * @throws UserError that names one that is still running
 */
export async function awaitLeftovers(directory: string, nodes: readonly DevNode[]): Promise<void> {
  const pids = readPids(directory);
  for (let waitedMs = 0; ; waitedMs += POLL_MS) {
    const left = nodes.find((node) => isRunning(node, pids.get(node.id)));
    if (left === undefined) return;
    if (waitedMs >= WAIT_MS_MAX) {
      const pid = pids.get(left.id);
      throw new UserError(
        `node ${left.id} (pid ${pid}) is already running on ${directory}: stop the other ` +
          '"bellwether dev", or give another directory with --data',
      );
    }
    await sleep(POLL_MS);
  }
}

/** Checks the command line too, since the pid may have been reused. */
function isRunning(node: DevNode, pid: number | undefined): boolean {
  return pid !== undefined && commandLine(pid).includes(node.configFile);
}

function commandLine(pid: number): string {
  try {
    if (process.platform === 'linux') return readFileSync(`/proc/${pid}/cmdline`, 'utf8');
    return execFileSync('ps', ['-o', 'args=', '-p', String(pid)], {
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'ignore'],
    });
  } catch {
    return '';
  }
}
