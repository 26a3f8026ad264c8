import { setTimeout as sleep } from 'node:timers/promises';
import { nowMs } from './events.ts';
import type { Deployment } from './deployment.ts';
import type { Service } from './service.ts';
import { usesPm2 } from './settings.ts';
import { FIREWALLS } from './site.ts';
import type { Step } from './step.ts';
import {
  untilProbationEnds,
  untilReady,
  untilRedundant,
  untilReported,
  untilServing,
  untilSettled,
} from './waits.ts';

/* The loss of machines, of disks and of majorities. */

/** By then the last announcements of a cluster that has ended have expired. */
const SPLIT_END_MS = 6_000;

/** The oldest machine loses its power. Its replacement may have its volume. */
export const hostLoss: Step = {
  name: 'host-loss',
  isPossible: ({ services, redundantSize }) => services.length >= redundantSize,
  async run(deployment, random) {
    await untilRedundant(deployment);
    const [lost, ...others] = deployment.services as [Service, ...Service[]];
    const spared = deployment.replicasOf(others);
    deployment.excuses = { disturbance: true, spared };
    const heal = await deployment.site.isolate(lost.host);
    await deployment.end([lost], 'kill');
    await untilServing(deployment, spared);
    await heal();
    deployment.addSuccessor(lost, random.chance(0.6) ? {} : { volume: undefined });
    return `app${lost.host}`;
  },
};

/** Without disks the state is lost, but the tokens must still go on from where they were. */
export const fullRestart: Step = {
  name: 'full-restart',
  // Without a witness, a cluster that starts empty has only the clock to go by.
  isPossible: ({ settings }) =>
    settings.hasDisks || settings.hasWitness || !settings.hasWrongClocks,
  async run(deployment, random) {
    const { services, settings } = deployment;
    const how = random.pick(['stop', 'kill'] as const);
    deployment.excuses = { disturbance: true, emptyStart: !settings.hasDisks };
    await deployment.end(services, how);
    for (const service of services) deployment.addSuccessor(service);
    while (deployment.size < settings.declaredSize) deployment.add();
    return how;
  },
};

const hasThreeDisks = ({ settings, size }: Deployment): boolean =>
  settings.hasDisks && !usesPm2(settings) && size === 3 && settings.declaredSize === 3;

/** Two of three replicas stop. The third runs on for a while, and then loses its disk. */
const lastDiskLost: Step = {
  name: 'last-disk-lost',
  isPossible: hasThreeDisks,
  async run(deployment, random) {
    await untilRedundant(deployment);
    const [last, ...others] = random.shuffled(deployment.services) as [Service, ...Service[]];
    deployment.excuses = { disturbance: true };
    for (const service of others) await deployment.end([service], 'stop');
    await sleep(2_000);
    await deployment.end([last], 'kill');
    for (const service of others) deployment.addSuccessor(service);
    deployment.add({ host: last.host });
  },
};

/** One of three replicas stops, a second dies, and the first returns. */
const crashDuringRestart: Step = {
  name: 'crash-during-restart',
  isPossible: hasThreeDisks,
  async run(deployment, random) {
    await untilRedundant(deployment);
    const [first, second] = random.shuffled(deployment.services) as [Service, Service];
    deployment.excuses = { disturbance: true };
    await deployment.end([first], 'stop');
    await deployment.end([second], 'kill');
    deployment.addSuccessor(first);
    await untilSettled(deployment);
    deployment.addSuccessor(second);
  },
};

/** All replicas but one crash, and are restarted or replaced. The cluster must keep its state. */
const majorityLoss: Step = {
  name: 'majority-loss',
  isPossible: ({ settings, size }) => !settings.hasDisks && size > (settings.hasWitness ? 2 : 1),
  async run(deployment, random) {
    await untilProbationEnds(deployment);
    const { replicas, settings, size } = deployment;
    const [survivor, ...victims] = random.shuffled(replicas);
    const sinceMs = nowMs();
    const untilSurvivorReports = (code: string) =>
      untilReported(deployment, [survivor!.service], code, sinceMs);
    deployment.excuses = { disturbance: true, restart: size > 2 ? 'latest writes' : 'no writes' };
    if (settings.layout !== 'pods' || random.chance(0.5)) {
      for (const victim of victims) victim.signal('SIGKILL');
      await untilSurvivorReports('CLUSTER_RESTARTED');
      return 'restarted in place';
    }
    await deployment.end(
      victims.map(({ service }) => service),
      'kill',
    );
    while (deployment.size < size) deployment.add();
    if (settings.hasWitness) {
      await untilSurvivorReports('CLUSTER_RESTARTED');
      return 'replaced';
    }
    await untilSurvivorReports('NO_MAJORITY');
    // The remedy that the survivor names.
    const helper = deployment.add({ environment: { BELLWETHER_RECOVER_AFTER_MS: '5000' } });
    await untilSettled(deployment);
    await deployment.end([helper], 'stop');
    return 'replaced';
  },
};

/** A long partition defeats the bootstrap. One cluster yields. With disks, the operator stops either. */
const splitStart: Step = {
  name: 'split-start',
  isLong: true,
  isPossible: ({ settings, size }) =>
    !settings.hasWitness &&
    settings.layout === 'pods' &&
    Math.max(size, settings.declaredSize) <= 3,
  async run(deployment, random) {
    const { services: old, site, settings } = deployment;
    const hosts = site.freeHosts.slice(0, settings.declaredSize);
    const heal = await site.setFirewall(hosts, FIREWALLS.reject);
    const fromMs = nowMs();
    const added = hosts.map((host) => deployment.add({ host }));
    const split = { fromMs, toMs: Infinity, services: added.map(({ name }) => name) };
    deployment.splits.push(split);
    deployment.excuses = { disturbance: true };
    await untilReady(deployment, added);
    await untilServing(deployment, deployment.replicasOf(added));
    await heal();
    for (const side of [old, added]) await untilReported(deployment, side, 'SPLIT_CLUSTER', fromMs);
    const names = deployment.replicasOf(old).map(({ name }) => name);
    const hasOldYielded = deployment.events
      .find('error', fromMs)
      .some((it) => names.includes(it.replica) && it.text.includes('That one continues'));
    const [winner, loser] = hasOldYielded ? [added, old] : [old, added];
    const ended = settings.hasDisks ? random.pick([winner, loser]) : loser;
    deployment.excuses = { disturbance: true, emptyStart: ended === old };
    if (settings.hasDisks) await deployment.end(ended, 'kill');
    await untilServing(deployment, deployment.replicas);
    await sleep(SPLIT_END_MS);
    split.toMs = nowMs();
    const how = ended === loser ? 'has yielded' : 'is stopped';
    return `the ${ended === old ? 'first' : 'second'} cluster ${how}`;
  },
};

export const OUTAGES: readonly Step[] = [
  hostLoss,
  fullRestart,
  lastDiskLost,
  crashDuringRestart,
  majorityLoss,
  splitStart,
];
