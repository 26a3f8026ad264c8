import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Command } from 'commander';
import { expect } from 'vitest';
import { buildProgram } from '../../src/cli/program.ts';
import { outcomeOf } from '../support/outcome.ts';
import { ROOT } from './blocks.ts';

/** The source file with the help text of each task of scripts/tasks.mjs. */
const HELP: Readonly<Record<string, string>> = {
  'proof replicas': 'chaos/src/replicas/options.ts',
  'bench throughput': 'bench/src/options.ts',
  'bench clients': 'bench/src/clients/run.ts',
  'bench control': 'bench/src/control/run.ts',
  'bench failover': 'bench/src/failover/options.ts',
  'bench gray': 'bench/src/gray/run.ts',
  'bench alarms': 'bench/src/alarms/run.ts',
  'bench locks': 'bench/src/locks/run.ts',
  'bench repair': 'bench/src/repair/run.ts',
  'bench run': 'bench/src/supervisor/run.ts',
  'bench run-data': 'bench/src/supervisor/data/options.ts',
  'bench size': 'bench/src/size/run.ts',
  'bench sqlite': 'bench/src/sqlite/run.ts',
  'bench warm-up': 'bench/src/warm-up/run.ts',
  'proof bank': 'chaos/src/bank/run.ts',
  'proof chaos': 'chaos/src/options.ts',
  'proof crosscheck': 'interop/crosscheck/src/options.ts',
  'proof fuzz': 'packages/bellwether/test/fuzz/options.ts',
  'proof soak': 'packages/client/test/soak/options.ts',
  release: 'scripts/release.ts',
  'simulate cluster': 'packages/simulator/src/cli-options.ts',
  'simulate recipes': 'packages/simulator/test/recipes/main.ts',
};
/**
 * Commands that finish quickly and change at most one znode. For all others, only the arguments are
 * checked.
 */
const ASKS: ReadonlySet<string> = new Set(['create', 'get', 'health', 'status', 'failovers']);
/** What runs in a shell, as a whole: nothing that a page says may reach another host than the test's. */
const IN_SHELL = [
  /^curl -f?sS? (?:-[Hd] '[^']*' |(?:-o |--data-binary @)\w+\.\w+ )*('?)http:\/\/127\.0\.0\.1:8080\/commands\/[\w?=]+\1$/,
  /^curl http:\/\/127\.0\.0\.1:2171\/heartbeat$/,
  /^printf '[^']*' \| openssl dgst -sha256 -binary \| base64$/,
];

export interface TestServer {
  /** host:port for clients. */
  readonly clients: string;
  /** host:port of the admin server. */
  readonly admin: string;
  /** Where the files of the pages are. */
  readonly directory: string;
}

/** The commands in the text of a block, without prompts, comments and variables. */
export function commandsIn(text: string): readonly string[] {
  return text
    .replaceAll('\\\n', ' ')
    .split(/\n| && /)
    .map((line) => line.replace(/(?:^|\s+)#.*$/, '').replace(/ &$/, ''))
    .map((line) => line.replace(/^\$ /, '').replace(/^(?:[A-Z_]+=(?:'[^']*'|\S+) )+/, ''))
    .filter((line) => line.trim() !== '');
}

/** Runs a command, or checks that it could be run. Resolves with what it prints. */
export async function tryCommand(command: string, server: TestServer): Promise<string> {
  const words = [...command.matchAll(/'([^']*)'|"([^"]*)"|(\S+)/g)].map(
    ([, single, double, plain]) => single ?? double ?? plain ?? '',
  );
  const [program, ...args] = words[0] === 'npx' ? words.slice(1) : words;
  if (program === 'bellwether') return tryBellwether(args, server);
  if (IN_SHELL.some((pattern) => pattern.test(command))) return tryInShell(command, server);
  if (program === 'npm') await tryScript(args);
  else if (program === 'vitest' || program === 'git') tryPaths(args);
  else throw new Error(`nothing runs "${command}": write <!-- not run: WHY --> before the block`);
  return '';
}

async function tryBellwether(
  words: readonly string[],
  { clients, directory }: TestServer,
): Promise<string> {
  const args = words.map((word) => word.replace(/^certs(?=\/|$)/, join(directory, 'certs')));
  // Parsing `--server` looks up an SRV name, and no page may reach a name server.
  const name = await commandOf(
    args.map((arg, i) => (args[i - 1] === '--server' && arg.includes('._tcp.') ? clients : arg)),
  );
  if (name === 'certificates') return outputOf(args);
  // The test server has no TLS.
  if (!ASKS.has(name) || args.includes('--ca')) return '';
  const at = args.indexOf('--server');
  return outputOf([...(at < 0 ? args : args.toSpliced(at, 2)), '--server', clients]);
}

async function outputOf(args: readonly string[]): Promise<string> {
  const { code, out, err } = await outcomeOf(...args);
  // 1: degraded, since the cluster has only one node.
  expect(code, err).toBeLessThanOrEqual(args[0] === 'health' ? 1 : 0);
  return out;
}

/** The name of the command that takes these arguments. */
async function commandOf(args: readonly string[]): Promise<string> {
  const program = buildProgram(() => undefined);
  let name = '';
  const replaceActions = (parent: Command): void => {
    for (const command of parent.commands) {
      command.action(() => void (name = command.name()));
      replaceActions(command);
    }
  };
  replaceActions(program);
  await program.parseAsync(args, { from: 'user' });
  return name;
}

/** Checks that the script and its task exist, and that the task's help lists the options. */
async function tryScript(args: readonly string[]): Promise<void> {
  const [verb = '', script = ''] = args;
  if (verb === 'pack' || verb === 'install') return;
  const name = verb === 'run' ? script : verb;
  const workspace = args.find((_arg, i) => args[i - 1] === '-w');
  const directory = workspace?.replace('example-', 'examples/') ?? '';
  const file = readFileSync(join(ROOT, directory, 'package.json'), 'utf8');
  const { scripts } = JSON.parse(file) as { scripts: Record<string, string> };
  expect(scripts).toHaveProperty([name]);
  const task = scripts[name]?.includes('run.mjs') ? await taskOf(name, args.slice(3)) : name;
  const options = args.slice(2).filter((arg) => /^--./.test(arg) && arg !== '--help');
  if (options.length === 0) return;
  const help = readFileSync(join(ROOT, HELP[task] ?? `the help of ${task}`), 'utf8');
  for (const option of options) expect(help).toContain(option);
}

async function taskOf(group: string, words: readonly string[]): Promise<string> {
  const { chooseTask } = (await import(join(ROOT, 'scripts/tasks.mjs'))) as {
    chooseTask: (group: string, words: readonly string[]) => { name: string } | undefined;
  };
  const chosen = chooseTask(group, words);
  expect(chosen, `a task for "${group} ${words.join(' ')}"`).toBeDefined();
  return `${group} ${chosen?.name}`;
}

function tryPaths(args: readonly string[]): void {
  const paths = args.filter((arg) => arg.includes('/'));
  expect(paths.filter((path) => !existsSync(join(ROOT, path)))).toEqual([]);
}

async function tryInShell(command: string, { admin, directory }: TestServer): Promise<string> {
  const ours = command.replaceAll(/127\.0\.0\.1:(?:8080|2171)/g, admin);
  const { stdout } = await promisify(execFile)('sh', ['-c', ours], { cwd: directory });
  const file = / -o (\S+)/.exec(command)?.[1];
  const answer = file === undefined ? stdout : readFileSync(join(directory, file), 'latin1');
  expect(answer.trim()).not.toBe('');
  expect(stdout).not.toMatch(/"error" ?: ?"/);
  return stdout;
}
