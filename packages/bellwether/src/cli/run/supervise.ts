import { fileURLToPath, pathToFileURL } from 'node:url';
import type { KeyMaterial } from '@bellwether/basics';
import type { Witness } from '@bellwether/cluster';
import { EXIT_USAGE } from '../../common/exit-codes.ts';
import { createLogger, type Logger } from '../../common/log/logger.ts';
import { UserError } from '../../common/user-error.ts';
import { PASSPHRASE_VARIABLE } from '../../remote/server-tls.ts';
import { problemInCommand } from '../../run/process/command.ts';
import { Run } from '../../run/run.ts';
import type { RunSettings } from '../../run/settings.ts';
import { type RunFlags, runSettingsOf } from './run-settings.ts';

/** `--local` gives each replica its own, or none. */
const OF_REPLICA = [
  'port',
  'admin',
  'discovery',
  'replica-name',
  'state-dir',
  'ca',
  'cert',
  'key',
  'witness-module',
];

/** Resolves with the exit code. @throws UserError */
export async function supervise(command: RunSettings['command'], flags: RunFlags): Promise<number> {
  if (process.platform !== 'linux') {
    throw new UserError(
      '"bellwether run" needs Linux, where it can find and end all processes of a program: ' +
        'use a container, a virtual machine or WSL',
    );
  }
  const settings = runSettingsOf(command, flags, process.env);
  const problem = problemInCommand(command);
  if (problem !== undefined) {
    process.stderr.write(`bellwether: the program ${problem.message}\n`);
    return problem.exitCode;
  }
  if (flags.local) {
    const { runLocally } = await import('../../run/local.ts');
    return runLocally(settings, launcherOf(process.argv.slice(2, -command.length)));
  }
  const area = ['bellwether', flags.replicaName].filter(Boolean).join(' ');
  const log = createLogger(settings.log, area);
  const cluster = { ...settings.cluster };
  if (cluster.discovery !== undefined) {
    const onRenewed = (material: KeyMaterial) => run.renewCertificates(material);
    if (flags.cert) cluster.tls = await loadCertificates(flags, onRenewed, log).catch(asUsage);
    if (flags.witnessModule)
      cluster.witness = await loadWitness(flags.witnessModule).catch(asUsage);
  }
  const run = new Run({ ...settings, cluster }, log);
  if (!flags.supervised) return run.untilStopped();
  process.once('disconnect', () => run.stop('stop', 'its parent has ended'));
  return run.untilStopped(() => process.connected && process.send?.('joined'));
}

async function loadCertificates(
  { ca, cert, key }: RunFlags,
  onRenewed: (material: KeyMaterial) => void,
  log: Logger,
): Promise<{ readonly material: KeyMaterial }> {
  const { RenewedKeys } = await import('../../tls/renewed-keys.ts');
  const store = (path: string) => ({ path, password: process.env[PASSPHRASE_VARIABLE] });
  const files = {
    keyStore: store(key || cert!),
    certificates: key ? store(cert!) : undefined,
    trustStore: store(ca!),
  };
  const { material } = new RenewedKeys({ files, onRenewed, onError: (text) => log.error(text) });
  return { material };
}

/** A store such as PostgreSQL needs a driver, which the user's own module brings. */
async function loadWitness(file: string): Promise<Witness> {
  try {
    const exported = (await import(pathToFileURL(file).href)) as { readonly default?: Witness };
    if (typeof exported.default?.compareAndSet === 'function') return exported.default;
    throw new Error('its default export is not a witness, such as postgresWitness(pool)');
  } catch (cause) {
    throw new Error(`--witness-module ${file}: ${(cause as Error).message}`, { cause });
  }
}

function asUsage({ message }: Error): never {
  throw new UserError(message, EXIT_USAGE);
}

/** This command line for one of the replicas of `--local`. */
function launcherOf(args: readonly string[]): readonly string[] {
  const isOwn = (arg = ''): boolean => OF_REPLICA.some((flag) => arg === `--${flag}`);
  const kept = args.filter(
    (arg, at) =>
      !['--', '--local'].includes(arg) && !isOwn(arg.split('=')[0]) && !isOwn(args[at - 1]),
  );
  return [fileURLToPath(new URL('../../cli.js', import.meta.url)), ...kept];
}
