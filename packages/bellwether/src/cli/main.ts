/* The program behind the command `bellwether`. */
const args = process.argv.slice(2);
const startsNothing = args.some((arg) => ['--check', '--help', '-h'].includes(arg));
const startsNode = args[0] === 'serve' && !startsNothing;

// This comes before the slow imports: until then, a log rotation would end the process.
const runsUntilStopped = ['serve', 'follow', 'dev', 'watch'].includes(args[0] ?? '');
if (runsUntilStopped) (await import('../common/hangups.ts')).handleHangups();

const { run } = startsNode ? await import('./start-node.ts') : await import('./run.ts');
// A command that runs until it is stopped keeps no second process for its lookups.
const lookups =
  runsUntilStopped && !startsNothing ? undefined : await import('../remote/lookup-process.ts');
const exitCode = await (lookups?.withLookupProcess(() => run(args)) ?? run(args));
if (lookups !== undefined) await Promise.all([process.stdout, process.stderr].map(flushed));
// An open IPC channel, worker or socket must not keep the process alive after a failed start.
process.exit(exitCode);

/** A pipe takes only 64 kB at once, and an exit drops the rest. Its reader may have left. */
function flushed(stream: NodeJS.WriteStream): Promise<unknown> {
  return new Promise((resolve) => stream.on('error', resolve).write('', resolve));
}
