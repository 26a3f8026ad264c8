/* The lock file of a PostgreSQL that has crashed, or has run on another machine. */
import { existsSync, readFileSync, readlinkSync, unlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { FolderReplica } from '@bellwether/folder';

/**
 * PostgreSQL refuses to start if any process or thread of its user has the number in
 * `postmaster.pid`. Excluding the file would not be enough, because a replica's own one from before
 * a restart has the same effect. Call it while the program does not run.
 */
export function removeStaleLocks(replica: FolderReplica): void {
  for (const directory of replica.placesNamed('PG_VERSION').map(dirname)) {
    const file = join(directory, 'postmaster.pid');
    try {
      // The number is negative in single-user mode.
      const pid = Math.abs(parseInt(readFileSync(file, 'latin1'), 10));
      // A server works in its data directory. One that somebody has started there keeps its lock.
      const isOwn = existsSync(`/proc/self/task/${pid}`);
      if (isOwn || readlinkSync(`/proc/${pid}/cwd`) !== directory) unlinkSync(file);
    } catch {
      // Without such a file, or such a process of this user, PostgreSQL needs no help.
    }
  }
}
