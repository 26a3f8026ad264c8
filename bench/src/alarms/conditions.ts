import { CpuQuota, ServerProcess, whyNoCpuQuotas, whyNoDelays } from '@bellwether/testbed';
import { LOOPBACK, type Site } from '../ensemble.ts';
import { makeNetwork } from '../failover/sites.ts';
import { delaysAround } from '../gray/site.ts';
import { NODES } from '../limits.ts';
import type { Missing } from '../systems.ts';

const ZONE_DELAY_MS = 1;
const JITTER_MS = 50;
const CORES = 0.5;

/** A site that is hard on its servers. */
export interface HarshSite extends Site {
  /** The share of the scheduler's periods in which a server was throttled, if any is. */
  throttledShare?(): number;
}

/** Circumstances in which every server is healthy, so the leader should not change. */
export interface Condition {
  readonly name: string;
  /** The label in result tables. */
  readonly title: string;
  /** Whether 30 clients write at full speed, in addition to one paced writer per server. */
  readonly isLoaded: boolean;
  readonly makeSite: () => Promise<HarshSite | Missing> | HarshSite | Missing;
}

export const CONDITIONS: readonly Condition[] = [
  { name: 'busy', title: 'full load beside a busy process', isLoaded: true, makeSite: makeBusy },
  {
    name: 'jitter',
    title: `${JITTER_MS} ms of jitter between zones`,
    isLoaded: false,
    makeSite: makeJittery,
  },
  {
    name: 'throttled',
    title: 'full load, half a core per node',
    isLoaded: true,
    makeSite: makeThrottled,
  },
];

function makeBusy(): HarshSite {
  const spinner = new ServerProcess([process.execPath, '-e', 'for (;;);']);
  return { ...LOOPBACK, destroy: () => void spinner.end('SIGKILL') };
}

async function makeJittery(): Promise<HarshSite | Missing> {
  const missing = whyNoDelays();
  const site = missing === undefined ? makeNetwork(NODES) : { missing };
  if ('missing' in site) return site;
  const { hosts } = site.network;
  const delays = hosts.flatMap((host) => delaysAround(host, hosts, ZONE_DELAY_MS));
  await site.network.delay(delays.map((delay) => ({ ...delay, jitterMs: JITTER_MS })));
  return { ...site, environmentOf: (id) => ({ BELLWETHER_ZONE: `zone-${id}` }) };
}

function makeThrottled(): HarshSite | Missing {
  const missing = whyNoCpuQuotas();
  const site = missing === undefined ? makeNetwork(NODES) : { missing };
  if ('missing' in site) return site;
  const quotas = site.network.hosts.map(() => new CpuQuota(CORES));
  const total = (kind: 'all' | 'throttled'): number =>
    quotas.reduce((sum, { periods }) => sum + periods[kind], 0);
  return {
    ...site,
    commandOn: (id, command) => quotas[id - 1]!.commandIn(site.commandOn(id, command)),
    throttledShare: () => total('throttled') / total('all'),
    destroy: () => {
      site.destroy();
      for (const quota of quotas) quota.remove();
    },
  };
}
