import { isZone, ZONE_RULE } from '@bellwether/cluster/internal';
import type { ServerConfig } from '../zookeeper/server-config.ts';
import type { Placed } from './checks.ts';
import type { Findings } from './findings.ts';
import { REMOVE_DEAD_MS_MIN, REPLACE_DEAD_MS_MIN } from './value-rules.ts';
import type { ZooSettings } from './zoo-cfg/zoo-settings.ts';

const VARIABLE = 'BELLWETHER_ZONE';

/** ZooKeeper has neither zones nor rules for dead voters, so the keys are our own. */
export function readZooZone(
  settings: ZooSettings,
  findings: Findings,
): Pick<ServerConfig, 'zone' | 'removeDeadAfterMs' | 'replaceDeadAfterMs'> {
  const afterMs = (key: string, min: number): number | undefined =>
    settings.text(key)?.value === 'never'
      ? undefined
      : settings.whole(key, min, Number.MAX_SAFE_INTEGER);
  return {
    zone: zoneIn('bellwether.zone', settings.text('bellwether.zone'), findings),
    removeDeadAfterMs: afterMs('bellwether.removeDeadAfterMs', REMOVE_DEAD_MS_MIN),
    replaceDeadAfterMs: afterMs('bellwether.replaceDeadAfterMs', REPLACE_DEAD_MS_MIN),
  };
}

/** The zone from the environment. It overrides the one in `file`, which many nodes may share. */
export function readZoneVariable(file: string, findings: Findings): string | undefined {
  const text = { value: process.env[VARIABLE] ?? '', place: { file, line: 1, column: 1 } };
  return zoneIn(`the variable ${VARIABLE}`, text, findings);
}

/** An empty value means no zone, which is what templates produce for a machine without one. */
function zoneIn(
  name: string,
  text: Placed<string> | undefined,
  findings: Findings,
): string | undefined {
  const zone = text?.value.trim();
  if (text === undefined || zone === '') return undefined;
  if (isZone(zone)) return zone;
  findings.error(text.place, `${name} is ${JSON.stringify(zone)}`, `it must be ${ZONE_RULE}`);
  return undefined;
}
