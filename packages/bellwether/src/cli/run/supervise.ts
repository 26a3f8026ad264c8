import { fileURLToPath } from 'node:url';
import { EXIT_USAGE } from '../../common/exit-codes.ts';
import { createLogger } from '../../common/log/logger.ts';
import { UserError } from '../../common/user-error.ts';
import { PASSPHRASE_VARIABLE } from '../../remote/server-tls.ts';
import { problemInCommand } from '../../run/process/command.ts';
import { Run } from '../../run/run.ts';
import type { RunSettings } from '../../run/settings.ts';
import { type RunFlags, runSettingsOf } from './run-settings.ts';

/** `--local` gives each replica its own. */
const OF_REPLICA = ['port', 'admin', 'discovery', 'replica-name', 'state-dir', 'ca', 'cert', 'key'];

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
  const keys =
    settings.cluster.discovery && flags.cert
      ? await import('../../tls/renewed-keys.ts')
      : undefined;
  const store = (path: string) => ({ path, password: process.env[PASSPHRASE_VARIABLE] });
  const renewed = asUsage(
    () =>
      keys &&
      new keys.RenewedKeys({
        files: {
          keyStore: store(flags.key || flags.cert!),
          certificates: flags.key ? store(flags.cert!) : undefined,
          trustStore: store(flags.ca!),
        },
        onRenewed: (material) => run.renewCertificates(material),
        onError: (text) => log.error(text),
      }),
  );
  const cluster = { ...settings.cluster, tls: renewed && { material: renewed.material } };
  const run = new Run({ ...settings, cluster }, log);
  if (!flags.supervised) return run.untilStopped();
  process.once('disconnect', () => run.stop('stop', 'its parent has ended'));
  return run.untilStopped(() => process.connected && process.send?.('joined'));
}

function asUsage<T>(load: () => T): T {
  try {
    return load();
  } catch (error) {
    throw new UserError((error as Error).message, EXIT_USAGE);
  }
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
