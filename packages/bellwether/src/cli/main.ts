/* The program behind the command `bellwether`. */
const args = process.argv.slice(2);
const startsNothing = args.some((arg) => ['--check', '--help', '-h'].includes(arg));
const startsNode = args[0] === 'serve' && !startsNothing;

// This comes before the slow imports: until then, a log rotation would end the process.
const runsUntilStopped = ['serve', 'follow', 'dev', 'watch'].includes(args[0] ?? '');
if (runsUntilStopped) (await import('../common/hangups.ts')).handleHangups();

const { run } = startsNode ? await import('./start-node.ts') : await import('./run.ts');
const exitCode = await run(args);
// An open IPC channel, worker or socket must not keep the process alive after a failed start.
process.exit(exitCode);
