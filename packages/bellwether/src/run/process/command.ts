/* The program's command line and environment. */
import { accessSync, constants, realpathSync, statSync } from 'node:fs';
import { basename, delimiter, join } from 'node:path';
import type { Failure } from '../decisions/events.ts';
import type { RunSettings } from '../settings.ts';

/** The exit codes of a shell. */
const NOT_FOUND = 127;
const NOT_EXECUTABLE = 126;

/** These leave the work to a process that is not their descendant, or that is another user's. */
const DELEGATORS = ['docker', 'docker-compose', 'podman', 'systemctl', 'service', 'ssh', 'pm2'];

/** Finds the mistakes that need no start. */
export function problemInCommand([program]: RunSettings['command']): Failure | undefined {
  const isPath = program.includes('/');
  const folders = (process.env['PATH'] ?? '/usr/bin:/bin').split(delimiter);
  const files = (isPath ? [program] : folders.map((it) => join(it, program))).filter(isFile);
  if (files.some(isExecutable)) return undefined;
  const name = JSON.stringify(program);
  if (files.length > 0) {
    const message = `cannot be started: ${name} is not executable. Use chmod +x, or name its interpreter`;
    return { message, exitCode: NOT_EXECUTABLE };
  }
  const fault = isPath ? `is not a file in ${process.cwd()}` : 'is not a command in PATH';
  const hint = /[\s=]/.test(program)
    ? ". Give each argument as a word of its own, or use sh -c '...'"
    : isFile(program)
      ? `. For the file in this folder, write ./${program}`
      : '';
  return { message: `cannot be started: ${name} ${fault}${hint}`, exitCode: NOT_FOUND };
}

/** Each start in it would fail, with a message of the program's that does not say why. */
export function deletedDirectory({ workingDirectory = '.' }: RunSettings): Failure | undefined {
  try {
    realpathSync.native(workingDirectory);
    return undefined;
  } catch {
    const message = 'cannot be started: its working directory was deleted. Restart this replica';
    return { message, exitCode: 1 };
  }
}

export function warningOfCommand([program]: RunSettings['command']): string | undefined {
  const name = basename(program);
  const risk = 'so two instances may run at once';
  if (name === 'sudo' && process.getuid?.() !== 0)
    return `the processes of another user cannot be killed, ${risk}: run bellwether as that user`;
  if (!DELEGATORS.includes(name)) return undefined;
  return `what ${name} starts may outlive it, ${risk}: run the program itself, with bellwether inside its container`;
}

export function failureOfSpawn(command: RunSettings['command'], error: Error): Failure {
  const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT';
  const reason = isMissing ? 'the interpreter in its first line is missing' : error.message;
  const message = `cannot be started: ${reason}`;
  return problemInCommand(command) ?? { message, exitCode: isMissing ? NOT_FOUND : NOT_EXECUTABLE };
}

/** Ours without the cluster's variables, which hold its secret and the password of its witness. */
export function environmentOf(
  { ports }: Pick<RunSettings, 'ports'>,
  added: NodeJS.ProcessEnv,
  own = process.env,
): NodeJS.ProcessEnv {
  const kept = Object.entries(own).filter(([name]) => !name.startsWith('BELLWETHER_'));
  // A platform may set PORT to the public port, which is taken.
  const port = own['PORT'] ? ports.find((it) => `${it.listen.port}` === own['PORT']) : ports[0];
  return { ...Object.fromEntries(kept), ...(port && { PORT: `${port.target}` }), ...added };
}

function isFile(path: string): boolean {
  try {
    return statSync(path).isFile();
  } catch {
    return false;
  }
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
