import type { ScrubPace } from '@bellwether/cluster';
import type { ServerConfig } from '../zookeeper/server-config.ts';
import type { ZooSettings } from './zoo-cfg/zoo-settings.ts';

/** The lowest value of each setting of `scrub`. */
export const SCRUB_MINIMUMS: ScrubPace = { intervalMs: 100, bytesPerSecond: 1_024 };

export function readZooScrub(settings: ZooSettings): ServerConfig['scrub'] {
  const read = (key: keyof ScrubPace): number | undefined =>
    settings.whole(`bellwether.scrub.${key}`, SCRUB_MINIMUMS[key], Number.MAX_SAFE_INTEGER);
  const isOff = settings.text('bellwether.scrub.intervalMs')?.value === 'never';
  return {
    intervalMs: isOff ? Infinity : read('intervalMs'),
    bytesPerSecond: read('bytesPerSecond'),
  };
}
