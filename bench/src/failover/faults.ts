import { bothWays, type Loss, type NodeFault } from '@bellwether/testbed';
import type { Ensemble } from '../ensemble.ts';
import { GRACE_MS, SETTLE_MS } from '../limits.ts';
import type { BenchSite, SiteName } from './sites.ts';
import type { FailoverSystem } from './systems.ts';

export type FaultName =
  | 'kill'
  | 'crash'
  | 'freeze'
  | 'cut'
  | 'mute'
  | 'deaf'
  | 'disk'
  | 'service'
  | 'stop'
  | 'transfer'
  | 'nothing';

/** A running ensemble, its system and its environment. */
export interface Stage {
  readonly system: FailoverSystem;
  readonly ensemble: Ensemble;
  readonly site: BenchSite;
}

interface Scene extends Stage {
  /** Position of the leader. */
  readonly leader: number;
}

/** Undoes a fault. */
export type Repair = () => Promise<void>;

/** An event that affects the leader. */
export interface Fault {
  readonly name: FaultName;
  /** The label in result tables. */
  readonly title: string;
  readonly site: SiteName;
  /** Time that the leader must have led before the fault. */
  readonly settleMs: number;
  /** The leader does not change, so the result is the machine's baseline noise. */
  readonly isHarmless?: true;
  readonly isPossible: (system: FailoverSystem) => boolean;
  readonly inject: (scene: Scene) => Promise<Repair>;
}

const always = (): boolean => true;

export const FAULTS: readonly Fault[] = [
  signalled('kill', 'main process killed (kill -9)', 'SIGKILL'),
  {
    name: 'crash',
    title: 'whole node killed',
    site: 'loopback',
    settleMs: SETTLE_MS,
    isPossible: always,
    inject: ({ ensemble, leader }) => {
      ensemble.servers[leader]!.signal('SIGKILL');
      return Promise.resolve(() => ensemble.servers[leader]!.restart());
    },
  },
  signalled('freeze', 'frozen (kill -STOP)', 'SIGSTOP'),
  lossy('cut', 'all packets dropped', (leader) => bothWays(leader, 'everywhere')),
  lossy('mute', 'outgoing packets dropped', (leader) => [{ from: leader, to: 'everywhere' }]),
  lossy('deaf', 'incoming packets dropped', (leader) => [{ from: 'everywhere', to: leader }]),
  injected('disk', 'disk stuck (injected)', 'diskStuck'),
  injected('service', 'service thread stuck (injected)', 'serviceBusy'),
  signalled('stop', 'stopped (SIGTERM)', 'SIGTERM'),
  {
    name: 'transfer',
    title: 'leadership transferred',
    site: 'loopback',
    settleMs: SETTLE_MS,
    isPossible: ({ transfer }) => transfer !== undefined,
    inject: async ({ system, ensemble, leader }) => {
      await system.transfer!(ensemble, leader);
      return () => Promise.resolve();
    },
  },
  {
    name: 'nothing',
    title: 'no fault (baseline)',
    site: 'loopback',
    settleMs: SETTLE_MS,
    isPossible: always,
    isHarmless: true,
    inject: () => Promise.resolve(() => Promise.resolve()),
  },
];

function signalled(
  name: FaultName,
  title: string,
  signal: 'SIGKILL' | 'SIGSTOP' | 'SIGTERM',
): Fault {
  return {
    name,
    title,
    site: 'loopback',
    settleMs: SETTLE_MS,
    isPossible: always,
    inject: ({ ensemble, leader }) => {
      const server = ensemble.servers[leader]!;
      // An operator's kill reaches only the main process, but a freeze affects the whole machine.
      server.signal(signal, signal === 'SIGSTOP' ? 'all' : 'main');
      return Promise.resolve(() =>
        signal === 'SIGSTOP' ? Promise.resolve(server.signal('SIGCONT')) : server.restart(),
      );
    },
  };
}

function lossy(name: FaultName, title: string, losses: (host: number) => readonly Loss[]): Fault {
  return {
    name,
    title,
    site: 'network',
    settleMs: SETTLE_MS,
    isPossible: always,
    inject: async ({ site, ensemble, leader }) => {
      if (site.name !== 'network') throw new Error(`${name} needs a network`);
      return site.network.lose(losses(ensemble.idOf(leader)));
    },
  };
}

function injected(name: FaultName, title: string, fault: NodeFault): Fault {
  return {
    name,
    title,
    site: 'injected',
    settleMs: GRACE_MS,
    isPossible: ({ runsOnNodeJs }) => runsOnNodeJs,
    inject: ({ site, ensemble, leader }) => {
      if (site.name !== 'injected')
        throw new Error(`${name} needs servers that can be made to fail`);
      const id = ensemble.idOf(leader);
      site.faults.begin(id, fault);
      return Promise.resolve(() => Promise.resolve(site.faults.end(id, fault)));
    },
  };
}
