/* What must not restart the program or fail a request, with the default lease. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Loss, ServerProcess } from '@bellwether/testbed';
import { expect, it } from 'vitest';
import { RUN_DEFAULTS } from '../../../src/run/limits.ts';
import { type Cut, lossesOf } from './cuts.ts';
import { describeSite, securityOf } from './fixture.ts';
import type { Layout, Site } from './site.ts';
import type { Outcome } from './traffic.ts';

const BREAK_MS = 3_000;
const { leaseMs: LEASE_MS } = RUN_DEFAULTS;
/** The program's children ignore SIGTERM, so each planned move takes this long. */
const FLAGS = ['--stop-timeout=500ms'];
const BUSY_PROCESSES = 6;

type Role = 'leader' | 'follower';

/** The program's role in the consensus, the victims, and the cut. */
const BREAKS: readonly [Role, 'active' | 'standby' | 'all', Cut['manner'], Cut['direction']][] = [
  ['leader', 'active', 'dropped', 'all'],
  ['follower', 'active', 'dropped', 'all'],
  ['follower', 'active', 'rejected', 'all'],
  ['follower', 'standby', 'dropped', 'all'],
  ['leader', 'standby', 'rejected', 'all'],
  ['leader', 'active', 'dropped', 'incoming'],
  ['follower', 'active', 'rejected', 'outgoing'],
  ['leader', 'active', 'dropped', 'outgoing'],
  ['follower', 'all', 'dropped', 'all'],
  ['leader', 'all', 'rejected', 'all'],
];

/** Moves the program to a replica with this role, unless it is on one. */
async function placeOn(site: Site, role: Role): Promise<void> {
  const leader = await site.leader();
  if ((site.active === leader) === (role === 'leader')) return;
  await site.switchOver(role === 'leader' ? leader : site.standbys[0]!);
  await site.recover();
}

/** The same instance must serve when every lease from before the fault has ended. */
async function expectNoRestart(site: Site, fault: () => Promise<unknown>): Promise<void> {
  const { instance } = site;
  const startMs = Date.now();
  await fault();
  await site.recover();
  await site.untilServed(site.hosts, startMs + LEASE_MS);
  expect(site.instance).toEqual(instance);
}

/** Returns the requests that were under way during `action`, once they have ended. */
async function requestsDuring(site: Site, action: () => Promise<unknown>): Promise<Outcome[]> {
  await site.traffic.untilAnswered();
  const startMs = Date.now();
  await action();
  await site.traffic.untilAnswered();
  return site.traffic.outcomes.filter(({ endedMs }) => endedMs > startMs);
}

const hasFailed = ({ status }: Outcome): boolean => status !== 200;

function defineBreaks(siteOf: () => Site): void {
  it.each(BREAKS)('on the %s, a break of %s (%s, %s packets) restarts nothing', async (...row) => {
    const site = siteOf();
    const [role, victims, manner, direction] = row;
    await placeOn(site, role);
    const leader = await site.leader();
    const standby = role === 'leader' ? site.standbys[0]! : leader;
    const hosts = { active: [site.active], standby: [standby], all: site.hosts }[victims];
    const losses = hosts.flatMap((host) => lossesOf(host, ['everywhere'], { manner, direction }));
    await expectNoRestart(site, () => site.whileCut(losses, () => sleep(BREAK_MS)));
  });
}

/** The longer ones outlast the sessions too. */
const OUTAGES: readonly [number, Role, Cut['manner']][] = [
  [10_000, 'leader', 'dropped'],
  [10_000, 'follower', 'rejected'],
  [25_000, 'follower', 'dropped'],
  [25_000, 'leader', 'rejected'],
];

function defineOutages(siteOf: () => Site): void {
  it.each(OUTAGES)('an outage of %d ms restarts nothing on the %s (%s)', async (...row) => {
    const site = siteOf();
    const [outageMs, role, manner] = row;
    await placeOn(site, role);
    const cut = { manner, direction: 'all' } as const;
    const losses = site.hosts.flatMap((host) => lossesOf(host, ['everywhere'], cut));
    const { length } = site.ledger.entries;
    await expectNoRestart(site, () => site.whileCut(losses, () => sleep(outageMs)));
    const signals = site.ledger.entries.slice(length).filter((it) => it.type !== 'executed');
    expect(signals.map((it) => it.type)).toEqual(['continued']);
  });
}

function defineDisturbances(siteOf: () => Site): void {
  it('a busy machine restarts nothing', async () => {
    const site = siteOf();
    const spin = site.network.commandOn(site.active, ['sh', '-c', 'while :; do :; done']);
    await expectNoRestart(site, async () => {
      const busy = Array.from({ length: BUSY_PROCESSES }, () => new ServerProcess(spin));
      await sleep(LEASE_MS);
      await Promise.all(busy.map((each) => each.end('SIGKILL')));
    });
  });

  it('the loss of the leader, a standby, restarts nothing', async () => {
    const site = siteOf();
    await placeOn(site, 'follower');
    const leader = await site.leader();
    await expectNoRestart(site, async () => {
      await site.powerOff([leader]);
      await site.untilServed(site.others(leader), Date.now() + LEASE_MS);
    });
  });

  it('a new leader in place of the active replica restarts nothing', async () => {
    const site = siteOf();
    await placeOn(site, 'leader');
    const supervisor = site.supervisor(site.active);
    await expectNoRestart(site, async () => {
      supervisor.signal('SIGSTOP', 'main');
      await site.leaderAmong(site.standbys);
      supervisor.signal('SIGCONT', 'main');
    });
  });

  it('restarts of the standbys restart nothing', async () => {
    const site = siteOf();
    await expectNoRestart(site, async () => {
      for (const host of site.standbys) {
        await site.supervisor(host).stop();
        await site.recover();
      }
    });
  });
}

function defineMoves(siteOf: () => Site): void {
  it('a switchover fails no request', async () => {
    const site = siteOf();
    const target = site.standbys.at(-1)!;
    const requests = await requestsDuring(site, () => site.switchOver(target));
    expect(site.active).toBe(target);
    expect(requests.filter(hasFailed)).toEqual([]);
  });

  it('SIGTERM fails no request', async () => {
    const site = siteOf();
    const { active } = site;
    const requests = await requestsDuring(site, async () => {
      await site.supervisor(active).stop();
      await site.untilMovedFrom(active);
    });
    const isClosed = (it: Outcome): boolean => it.via === active && it.status === 'ECONNREFUSED';
    expect(requests.filter((it) => hasFailed(it) && !isClosed(it))).toEqual([]);
    expect(site.supervisor(active).exitCode).toBe(0);
    expect(site.network.processesOn(active)).toEqual([]);
  });

  it('new requests wait during a failover, and the program does not move back', async () => {
    const site = siteOf();
    const { active } = site;
    let lostMs = 0;
    const requests = await requestsDuring(site, async () => {
      await site.powerOff([active]);
      // A request is new once its replica has seen the loss. An earlier one may get 502.
      await site.leaderAmong(site.others(active));
      lostMs = Date.now();
      await site.untilMovedFrom(active);
    });
    const waited = requests.filter(({ via, sentMs }) => via !== active && sentMs > lostMs);
    expect(waited.filter(({ sentMs }) => sentMs < site.instance.atMs)).not.toEqual([]);
    expect(waited.filter(hasFailed)).toEqual([]);
    await expectNoRestart(site, () => site.recover());
  });
}

function defineRelays(siteOf: () => Site): void {
  it.each(['dropped', 'rejected'] as const)(
    'a link that is cut (%s) is relayed',
    async (manner) => {
      const site = siteOf();
      await placeOn(site, manner === 'dropped' ? 'leader' : 'follower');
      const leader = await site.leader();
      const standby = leader === site.active ? site.standbys[0]! : leader;
      const losses: readonly Loss[] = lossesOf(site.active, [standby], {
        manner,
        direction: 'all',
      });
      const cutMs = Date.now();
      await expectNoRestart(site, () =>
        site.whileCut(losses, async () => {
          await site.untilServed(site.hosts);
          // The first requests may have entered connections over the cut link, but none hangs.
          await site.traffic.untilAnswered();
          const isExcused = ({ method, status }: Outcome) => method === 'POST' && status === 502;
          const failed = site.traffic.since(cutMs).filter(hasFailed);
          expect(failed.filter((it) => !isExcused(it))).toEqual([]);
          const relayedMs = Date.now();
          await site.untilServed(site.hosts, relayedMs + LEASE_MS);
          expect(site.traffic.since(relayedMs).filter(hasFailed)).toEqual([]);
        }),
      );
    },
  );
}

export function describePatience(layout: Layout): void {
  describeSite('patience', { layout, security: securityOf(layout), flags: FLAGS }, (site) => {
    defineBreaks(site);
    defineOutages(site);
    defineDisturbances(site);
    defineMoves(site);
    if (layout === 'three replicas') defineRelays(site);
  });
}
