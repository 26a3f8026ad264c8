import { resolve } from 'node:path';
import { withDefaults } from '@bellwether/basics';
import type { ServerConfig } from '../zookeeper/server-config.ts';
import { BACKUPS_DEFAULT } from './defaults.ts';
import type { Findings } from './findings.ts';
import { pathAdvice } from './common-errors.ts';
import type { ZooSettings } from './zoo-cfg/zoo-settings.ts';

const YEAR_MS = 365 * 86_400_000;

/** The lowest and the highest value of each number in `history` and `backups`. */
export const BACKUP_RANGES = {
  ageMsMax: [0, 10 * YEAR_MS],
  bytesMax: [0, 2 ** 50],
  everyMs: [1_000, YEAR_MS],
  keep: [1, 10_000],
} as const;

interface GivenBackups {
  readonly directory: string;
  readonly everyMs?: number | undefined;
  readonly keep?: number | undefined;
}

/** @param base the directory against which a relative path is resolved */
export function resolveBackups(given: GivenBackups, base: string): ServerConfig['backups'] {
  const { directory, ...schedule } = given;
  return { ...withDefaults(BACKUPS_DEFAULT, schedule), directory: resolve(base, directory) };
}

/** `bellwether.history.*` and `bellwether.backups.*`. */
export function readZooBackups(
  settings: ZooSettings,
  findings: Findings,
): Pick<ServerConfig, 'history' | 'backups'> {
  const read = (group: string, key: keyof typeof BACKUP_RANGES): number | undefined => {
    const [min, max] = BACKUP_RANGES[key];
    return settings.whole(`bellwether.${group}.${key}`, min, max);
  };
  const history = { ageMsMax: read('history', 'ageMsMax'), bytesMax: read('history', 'bytesMax') };
  const schedule = { everyMs: read('backups', 'everyMs'), keep: read('backups', 'keep') };
  const directory = readDirectory(settings, findings);
  if (directory === undefined) return { history };
  return { history, backups: resolveBackups({ directory, ...schedule }, '.') };
}

function readDirectory(settings: ZooSettings, findings: Findings): string | undefined {
  const key = 'bellwether.backups.directory';
  const directory = settings.text(key);
  if (directory === undefined || directory.value === '') {
    const given =
      directory ??
      ['everyMs', 'keep'].map((one) => settings.text(`bellwether.backups.${one}`)).find(Boolean);
    if (given) findings.error(given.place, `${key} is missing`, `add ${key}=/path/of/a/directory`);
    return undefined;
  }
  const advice = pathAdvice(directory.value);
  if (advice !== undefined)
    findings.error(directory.place, `${key} is "${directory.value}"`, advice);
  return directory.value;
}
