/* The program behind the command `bellwether`. */
const args = process.argv.slice(2);
const startsNothing = args.some((arg) => ['--check', '--help', '-h'].includes(arg));
const startsNode = args[0] === 'serve' && !startsNothing;

const { run } = startsNode ? await import('./start-node.ts') : await import('./run.ts');
const exitCode = await run(args);
// An open IPC channel, worker or socket must not keep the process alive after a failed start.
process.exit(exitCode);
