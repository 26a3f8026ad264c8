/* The child process. Neither driver can interrupt a statement, but a process can be killed. */
import { writeFile } from 'node:fs';
import { Worker } from 'node:worker_threads';
import { describeThrown } from '../thrown.ts';
import { Calls } from './calls.ts';
import type { Reply, Request } from './messages.ts';

/** A statement must not outlive the parent, because it would keep the database locked. */
const WATCHDOG = `setInterval(() => {
  try {
    if (process.ppid === ${process.argv[2]} && process.kill(process.ppid, 0)) return;
  } catch {}
  process.kill(process.pid, 'SIGKILL');
}, 100)`;

const calls = new Calls();
/** The requests that follow a failed write have been sent already, and must not run. */
let failure: Reply | undefined;
let replied: Promise<unknown> = Promise.resolve();

function answer({ name, args }: Request): Reply {
  if (failure !== undefined) return failure;
  try {
    const value = (calls[name] as (...values: unknown[]) => unknown)(...args);
    const outcome = value as { readonly ok: boolean; readonly error: unknown };
    if ((name !== 'apply' && name !== 'step') || outcome.ok) return { value };
    return { value: { ...outcome, error: undefined }, error: describeThrown(outcome.error) };
  } catch (error) {
    const reply = { thrown: describeThrown(error) };
    if (name !== 'read') failure = reply;
    return reply;
  }
}

process.title = 'bellwether-sql';
// If memory runs out, Linux should end this process rather than the application.
writeFile('/proc/self/oom_score_adj', '1000', { flag: 'r+' }, () => undefined);
// These go to a whole group of processes, and the parent needs this one while it shuts down.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => undefined);
new Worker(WATCHDOG, { eval: true }).unref();
// Closing the last connection would checkpoint a file that a new parent may be opening.
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'));
// Each reply is out before the next request runs, so the parent knows which one takes long.
process.on('message', (request: Request) => {
  replied = replied.then(() => new Promise((resolve) => process.send!(answer(request), resolve)));
});
