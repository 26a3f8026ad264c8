import { setTimeout as sleep } from 'node:timers/promises';
import type { RandomSource } from '@bellwether/simulator';
import type { Deployment } from './deployment.ts';
import { nowMs } from './events.ts';
import type { Replica } from './replica.ts';
import { drawClockError, hasFailingDisks, usesPm2 } from './settings.ts';
import { FIREWALLS } from './site.ts';
import {
  findLeaders,
  until,
  untilOneServes,
  untilRedundant,
  untilServing,
  untilSettled,
} from './waits.ts';

/** Shorter than the time for which a bootstrap waits for an address that does not answer. */
const FAULT_MS_MAX = 7_000;
/** libfaketime reads its offset once a second. */
const CLOCK_LAG_MS = 1_000;

interface Strike {
  readonly deployment: Deployment;
  readonly random: RandomSource;
  readonly victim: Replica;
  readonly durationMs: number;
  /** Waits until the fault should end. */
  readonly last: () => Promise<unknown>;
}

/** Something that can happen to a replica at any moment. */
export interface Fault {
  readonly name: string;
  /** True if the replica loses its memory. */
  readonly isFatal?: boolean;
  /** The replicas that may lose their holds. Default: the victim. */
  affected?(strike: Omit<Strike, 'last'>): readonly Replica[];
  isPossible?(deployment: Deployment): boolean;
  run(strike: Strike): Promise<unknown>;
}

const block = (victim: Replica, durationMs: number): Promise<unknown> =>
  // The victim may exit first.
  victim.call('POST', `/block/${durationMs}`).catch(() => undefined);

const firewalls = Object.entries(FIREWALLS).map(([name, rules]): Fault => ({
  name,
  // Of two that both reach a witness, either may continue.
  affected: ({ deployment, victim }) =>
    deployment.size === 2 ? deployment.replicas : deployment.replicasOf([victim.service]),
  isPossible: ({ settings }) => settings.layout !== 'local',
  async run({ deployment, random, victim, durationMs, last }) {
    // A holder that is busy cannot react to anything.
    const blocked = random.chance(0.25) ? block(victim, durationMs) : undefined;
    const heal = await deployment.site.setFirewall([victim.service.host], rules);
    await last();
    await heal();
    await blocked;
  },
}));

const isolate: Fault = {
  name: 'isolate',
  isPossible: ({ settings }) => settings.hasWitness && !usesPm2(settings),
  async run({ deployment, victim, last }) {
    const heal = await deployment.site.isolate(victim.service.host);
    await last();
    await heal();
  },
};

const freeze: Fault = {
  name: 'freeze',
  async run({ victim, last }) {
    victim.signal('SIGSTOP');
    await last();
    victim.signal('SIGCONT');
  },
};

const blockedLoop: Fault = {
  name: 'blocked-loop',
  affected: () => [],
  async run({ deployment, victim, durationMs }) {
    await until(
      deployment,
      () =>
        deployment.replicas.includes(victim) &&
        !victim.isListening &&
        `${victim.name} has not joined`,
    );
    await block(victim, durationMs);
  },
};

const kill: Fault = {
  name: 'kill',
  isFatal: true,
  isPossible: ({ size, settings }) => size > 1 || settings.hasDisks,
  run: ({ victim }) => Promise.resolve(victim.signal('SIGKILL')),
};

/** The process lives on, until the orchestrator acts on its liveness probe. */
const diskError: Fault = {
  name: 'disk-error',
  isFatal: true,
  isPossible: ({ settings }) => hasFailingDisks(settings),
  async run({ deployment, victim, last }) {
    const { service } = victim;
    service.mayCrash = !victim.isReady;
    service.volume!.disk!.shutDown();
    await until(deployment, async () => {
      if (!deployment.replicas.includes(victim)) return undefined;
      const answer = await victim.ask('live');
      return !answer.startsWith('503') && `${victim.name} has no disk, but live says: ${answer}`;
    });
    await last();

    for (const replica of deployment.replicasOf([service])) replica.signal('SIGKILL');
    await until(
      deployment,
      () => deployment.replicas.includes(victim) && `${victim.name} survives SIGKILL`,
    );
    service.volume!.disk!.losePower();
  },
};

const clockJump: Fault = {
  name: 'clock-jump',
  affected: ({ deployment, victim }) => deployment.replicasOf([victim.service]),
  isPossible: ({ settings }) => settings.hasWrongClocks,
  async run({ deployment: { site, settings }, random, victim, durationMs }) {
    site.setClock(victim.service.host, drawClockError(settings, random));
    await sleep(CLOCK_LAG_MS + durationMs);
    site.setClock(victim.service.host, 0);
    await sleep(CLOCK_LAG_MS);
  },
};

export const FAULTS: readonly Fault[] = [
  ...firewalls,
  isolate,
  freeze,
  blockedLoop,
  kill,
  diskError,
  clockJump,
];

const drawDuration = ({ settings }: Deployment, random: RandomSource): number =>
  settings.faultMs ?? random.between(200, random.pick([2_000, FAULT_MS_MAX]));

/** The leader in half of the cases, because it matters most. */
async function pickVictim(
  { replicas, settings, lasting }: Deployment,
  random: RandomSource,
  { isFatal }: Fault,
) {
  const role = settings.victim ?? random.pick(['leader', 'follower']);
  const leaders = await findLeaders(replicas);
  const eligible = replicas.filter(({ service }) => !isFatal || service !== lasting);
  const order = random.fork('victim').shuffled(eligible);
  const victim = order.find((it) => leaders.includes(it) === (role === 'leader')) ?? order[0]!;
  return { victim, role: leaders.includes(victim) ? 'leader' : 'follower' };
}

/** Starts a singleton that the victim holds and all others wait for. Returns its resource. */
async function makeHolder(deployment: Deployment, victim: Replica): Promise<string> {
  const sinceMs = nowMs();
  const name = `extra-${Math.round(sinceMs)}`;
  const resource = `singleton ${name}`;
  const start = (replica: Replica) => replica.call('POST', `/singletons/${name}`);
  const runs = (): boolean =>
    deployment.events.find('token', sinceMs).some((it) => it.resource === resource);
  await start(victim);
  await until(deployment, () => !runs() && `${resource} does not run`);
  await Promise.all(deployment.replicas.filter((it) => it !== victim).map(start));
  return resource;
}

function describeMove(
  { events }: Deployment,
  resource: string,
  victim: Replica,
  struckMs: number,
): string {
  const samples = events.find('token').filter((it) => it.resource === resource);
  const next = samples.find(({ replica }) => replica !== victim.name);
  if (next === undefined) return 'its singleton did not move';
  if (next.atMs < struckMs) return 'its singleton had moved already';
  const last = samples.findLast(({ token }) => token < next.token) ?? next;
  const [afterMs, gapMs] = [next.atMs - struckMs, next.atMs - last.atMs].map(Math.round);
  return `its singleton moved after ${afterMs} ms, ${gapMs} ms without a holder`;
}

/** Strikes a settled cluster. If that tolerates it, no other replica may lose anything. */
export async function strikeAlone(
  deployment: Deployment,
  random: RandomSource,
  fault: Fault,
): Promise<string> {
  await untilRedundant(deployment);
  const { victim, role } = await pickVictim(deployment, random, fault);
  const resource = await makeHolder(deployment, victim);
  await sleep(random.between(100, 500));
  const { size, replicas, settings } = deployment;
  const strike = { deployment, random, victim, durationMs: drawDuration(deployment, random) };
  const affected = fault.affected?.(strike) ?? [victim];
  const isTolerated = size >= deployment.redundantSize || affected.length === 0;
  const spared = isTolerated ? replicas.filter((it) => !affected.includes(it)) : [];
  deployment.excuses = { disturbance: true, spared };
  if (!isTolerated && fault.isFatal) deployment.excuses.restart = 'no writes';
  // Some faults last until the others have taken over all the work.
  const isLasting = isTolerated && settings.faultMs === undefined && random.chance(0.4);
  const untilTakenOver = () =>
    spared.length === 0 && size === 2
      ? untilOneServes(deployment)
      : untilServing(deployment, spared);
  const last = () => (isLasting ? untilTakenOver() : sleep(strike.durationMs));
  deployment.trace(`${fault.name} of ${victim.name}`);
  const struckMs = nowMs();
  await fault.run({ ...strike, last });
  deployment.trace(`${fault.name} ends`);
  await untilSettled(deployment);
  return `${role}, ${describeMove(deployment, resource, victim, struckMs)}`;
}

/** Strikes during the step that begins now: at any moment, or as a replica joins or leaves. */
export async function strikeSoon(
  deployment: Deployment,
  random: RandomSource,
  fault: Fault,
): Promise<string> {
  deployment.excuses.disturbance = true;
  if (fault.isFatal) deployment.excuses.restart = 'latest writes';
  const moment = random.pick(['started', 'stopping', undefined] as const);
  const sinceMs = nowMs();
  const endMs = sinceMs + (moment === undefined ? random.below(FAULT_MS_MAX) : FAULT_MS_MAX);
  const trigger = () => moment && deployment.events.find(moment, sinceMs)[0];
  while (trigger() === undefined && nowMs() < endMs) await sleep(10);
  if (moment === 'started') await sleep(random.below(1_500));
  await until(deployment, () => deployment.replicas.length === 0 && 'no replica runs');
  const moving = deployment.replicas.find(({ name }) => name === trigger()?.replica);
  const victim =
    random.chance(0.5) && moving ? moving : (await pickVictim(deployment, random, fault)).victim;
  const phase = victim.isStopping ? 'leaving' : victim.isListening ? 'serving' : 'joining';
  const durationMs = drawDuration(deployment, random);
  deployment.trace(`${fault.name} of ${victim.name}`);
  await fault.run({ deployment, random, victim, durationMs, last: () => sleep(durationMs) });
  deployment.trace(`${fault.name} ends`);
  return `${fault.name} of a ${phase} replica`;
}
