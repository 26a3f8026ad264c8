/* The program behind the command `bellwether`. */
const args = process.argv.slice(2);
// What follows -- belongs to the program of `run`.
const flags = args.includes('--') ? args.slice(0, args.indexOf('--')) : args;
const startsNothing = flags.some((arg) => ['--check', '--help', '-h'].includes(arg));
const startsNode = args[0] === 'serve' && !startsNothing;

// This comes before the slow imports: until then, a log rotation would end the process.
const runsUntilStopped = ['serve', 'follow', 'dev', 'run', 'watch'].includes(args[0] ?? '');
if (runsUntilStopped) (await import('../common/hangups.ts')).handleHangups();

const { run } = await loadProgram();
// A node resolves names itself, and does not wait for the reader of its log.
const runsNodes = runsUntilStopped && args[0] !== 'watch' && !startsNothing;
const exitCode = await (runsNodes ? run(args) : runCommand());
// An open IPC channel, worker or socket must not keep the process alive after a failed start.
process.exit(exitCode);

function loadProgram() {
  if (startsNode) return import('./start-node.ts');
  return args[0] === 'run' ? import('./run/start-supervisor.ts') : import('./run.ts');
}

async function runCommand(): Promise<number> {
  // A reader such as `head` may leave early, which must not end a command between its writes.
  let lostOutput: Error | undefined;
  process.stderr.on('error', () => undefined);
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') lostOutput ??= error;
    if (args[0] === 'watch') process.exit(lostOutput ? 1 : 0);
  });
  const { withLookupProcess } = await import('../remote/lookup-process.ts');
  return await withLookupProcess(async () => {
    const code = await run(args);
    await Promise.all([process.stdout, process.stderr].map(flushed));
    if (lostOutput === undefined || code !== 0) return code;
    process.stderr.write(`bellwether: its output could not be written: ${lostOutput.message}\n`);
    return 1;
  });
}

/** A pipe takes only 64 kB at once, and an exit drops the rest. Its reader may have left. */
function flushed(stream: NodeJS.WriteStream): Promise<unknown> {
  return new Promise((resolve) => stream.on('error', resolve).write('', resolve));
}
