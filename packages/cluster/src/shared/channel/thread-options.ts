/*
 * By default a worker inherits its process's command line and NODE_OPTIONS. Those describe the
 * user's program: `--input-type` breaks a worker, and `--require` or `--import` would run the
 * program's agents and loaders on the thread that sends the heartbeats.
 *
 * Options of the whole process, such as V8's flags, `--use-openssl-ca` and NODE_EXTRA_CA_CERTS,
 * apply to every thread anyway.
 */
import type { WorkerOptions } from 'node:worker_threads';

/** Per-thread flags that restrict the process, or configure its connections and warnings. */
const INHERITED = [
  /^--(experimental-)?permission$/,
  /^--allow-(fs-read|fs-write|worker|net)$/,
  /^--dns-result-order$/,
  /^--(no-)?(enable-)?network-family-autoselection(-attempt-timeout)?$/,
  /^--tls-(min|max)-v1\.\d$/,
  /^--(no-warnings|no-deprecation|disable-warning)$/,
];

/** The inherited flags whose value may be the next argument. */
const TAKES_VALUE = /^--(allow-fs-\w+|dns-result-order|.*-attempt-timeout|disable-warning)$/;

/** The flags and the environment of a thread that the library starts in its user's process. */
export function threadOptions(
  host: Pick<NodeJS.Process, 'execArgv' | 'env'> = process,
): Pick<WorkerOptions, 'execArgv' | 'env'> {
  const { NODE_OPTIONS = '', ...env } = host.env;
  return { execArgv: [splitArguments(NODE_OPTIONS), host.execArgv].flatMap(inheritedFlags), env };
}

function inheritedFlags(args: readonly string[]): string[] {
  return args.flatMap((argument, index) => {
    const [written = ''] = argument.split('=');
    const name = written.replaceAll('_', '-');
    if (!INHERITED.some((pattern) => pattern.test(name))) return [];
    const isValueNext = written === argument && TAKES_VALUE.test(name);
    return [isValueNext ? `${name}=${args[index + 1]}` : argument];
  });
}

/** NODE_OPTIONS is split at spaces, except within double quotes, where a backslash escapes. */
function splitArguments(text: string): string[] {
  const unquote = (_: string, quoted: string): string => quoted.replaceAll(/\\(.)/g, '$1');
  const words = text.match(/(?:"(?:\\.|[^"\\])*"|[^ "])+/g) ?? [];
  return words.map((word) => word.replaceAll(/"((?:\\.|[^"\\])*)"/g, unquote));
}
