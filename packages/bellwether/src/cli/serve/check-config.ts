import { EXIT_DONE, EXIT_USAGE } from '../../common/exit-codes.ts';
import { serverIdOf } from '../../common/server-id.ts';
import { checkKeys } from '../../node/check-keys.ts';
import { ConfigError, type Finding, formatFinding } from '../../config/findings.ts';
import { loadConfig, type LoadedConfig } from '../../config/load-config.ts';
import { withPeerSecret } from '../../config/peer-secret.ts';

/**
 * Validates a configuration without starting a node.
 *
 * @throws ConfigError with all errors, unless they are printed as JSON
 */
export async function checkConfig(file: string, form: 'text' | 'json'): Promise<number> {
  if (form === 'text') return printText(await withKeys(withPeerSecret(loadConfig(file), file)));
  try {
    const { config, warnings, notes } = await withKeys(withPeerSecret(loadConfig(file), file));
    const members = config.members.map(({ id }) => serverIdOf(id));
    return printJson(EXIT_DONE, [...warnings, ...notes], serverIdOf(config.nodeId), members);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return printJson(EXIT_USAGE, error.findings);
  }
}

/** @throws ConfigError when the keys and certificates would fail at run time */
async function withKeys(loaded: LoadedConfig): Promise<LoadedConfig> {
  const found = (await checkKeys(loaded.config)).map(
    ({ severity, file, what, advice }): Finding => {
      return { severity, place: { file, line: 1, column: 1 }, what, advice };
    },
  );
  const errors = found.filter(({ severity }) => severity === 'error');
  if (errors.length > 0) throw new ConfigError(errors);
  return { ...loaded, warnings: [...loaded.warnings, ...found] };
}

function printText({ config, warnings, notes }: LoadedConfig): number {
  for (const note of notes) process.stderr.write(`note: ${formatFinding(note)}\n`);
  for (const warning of warnings) process.stderr.write(`warning: ${formatFinding(warning)}\n`);
  const count = config.members.length === 1 ? '1 member' : `${config.members.length} members`;
  const members = config.discovery?.name ?? count;
  process.stdout.write(
    `the configuration is fine: node ${serverIdOf(config.nodeId)} of ${members}\n`,
  );
  return EXIT_DONE;
}

function printJson(
  exitCode: number,
  findings: readonly Finding[],
  node: number | null = null,
  members: readonly number[] = [],
): number {
  const report = { fine: exitCode === EXIT_DONE, node, members, findings };
  process.stdout.write(`${JSON.stringify(report, undefined, 2)}\n`);
  return exitCode;
}
