// Runs the tasks of scripts/tasks.mjs: `node scripts/run.mjs GROUP [TASK] [ARGUMENT...]`. It builds
// what the task needs, passes the arguments on, and exits with the task's exit code. Plain
// JavaScript, because it must work before anything is installed.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';
import { fileURLToPath } from 'node:url';
import { chooseTask, listTasks } from './tasks.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));

/** @type {import('node:child_process').ChildProcess | undefined} */
let child;
// Stay alive until the child has cleaned up: some tasks own networks, mounts and servers.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => child?.kill(signal));

/** @param {readonly string[]} args Arguments of `node`. Exits this process if that one fails. */
async function run(args) {
  child = spawn(process.execPath, args, { cwd: root, stdio: 'inherit' });
  const [code, signal] = await once(child, 'exit');
  if (code !== 0) process.exit(code ?? 128 + constants.signals[signal]);
}

const [group, ...words] = process.argv.slice(2);
const wantsHelp = words[0] === '--help' || words[0] === '-h';
const chosen = chooseTask(group, words);

// A default task goes on to print its own options.
if (wantsHelp) console.log(listTasks(group));
if (chosen !== undefined) {
  for (const step of chosen.task.before) await run(step);
  await run([...chosen.task.command, ...chosen.args]);
} else if (!wantsHelp) {
  if (words.length > 0) console.error(`unknown name "${words[0]}"\n`);
  console.error(listTasks(group));
  process.exitCode = 2;
}
