import type { NodeConfig } from '../node-config.ts';
import type { Findings } from './findings.ts';
import { SPREAD_MODES } from './value-rules.ts';
import type { ZooSettings } from './zoo-settings.ts';

/** ZooKeeper moves no clients by itself, so the key is our own. */
export function readZooSpread(settings: ZooSettings, findings: Findings): NodeConfig['spread'] {
  const text = settings.text('bellwether.spread');
  if (text === undefined || text.value === '') return undefined;
  const mode = SPREAD_MODES.find((one) => one === text.value.toLowerCase());
  if (mode === undefined) {
    const advice = `it must be one of ${SPREAD_MODES.join(', ')}`;
    findings.error(text.place, `bellwether.spread is "${text.value}"`, advice);
  }
  return mode;
}
