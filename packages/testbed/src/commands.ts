import { execFile, execFileSync } from 'node:child_process';

/** A program and its arguments. */
export type Command = readonly [string, ...string[]];

/** A program that takes longer is assumed to hang. */
const TIMEOUT_MS = 10_000;

/**
 * Runs a system program to completion.
 *
 * @param input its standard input
 * @returns its standard output
 * @throws an error with the command and its standard error
 */
export function run(program: string, args: readonly string[], input = ''): string {
  try {
    return execFileSync(program, args, {
      input,
      encoding: 'utf8',
      timeout: TIMEOUT_MS,
      stdio: 'pipe',
    });
  } catch (error) {
    throw failureOf(program, args, error);
  }
}

/** Like `run`, but asynchronous. */
export function runLater(program: string, args: readonly string[], input = ''): Promise<string> {
  return new Promise((resolve, reject) => {
    const options = { encoding: 'utf8', timeout: TIMEOUT_MS } as const;
    const child = execFile(program, args, options, (error, stdout, stderr) => {
      if (error === null) resolve(stdout);
      else reject(failureOf(program, args, { ...error, stderr }));
    });
    child.stdin?.on('error', () => undefined);
    child.stdin?.end(input);
  });
}

function failureOf(program: string, args: readonly string[], error: unknown): Error {
  const { stderr, code, message } = error as Partial<NodeJS.ErrnoException & { stderr: string }>;
  const output = (stderr ?? '').trim();
  const why = code === 'ENOENT' ? 'is not installed' : output === '' ? message : output;
  return new Error(`${[program, ...args].join(' ')}: ${why}`, { cause: error });
}
