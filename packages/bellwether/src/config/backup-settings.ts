import { BACKUP_RANGES, resolveBackups } from '@bellwether/cluster/internal';
import type { ServerConfig } from '../zookeeper/server-config.ts';
import type { Findings } from './findings.ts';
import { pathAdvice } from './common-errors.ts';
import type { ZooSettings } from './zoo-cfg/zoo-settings.ts';

export { BACKUP_RANGES, resolveBackups };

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
