import { setTimeout as sleep } from 'node:timers/promises';
import type { Deployment } from './deployment.ts';
import { type AppEvent, nowMs } from './events.ts';
import type { Replica } from './replica.ts';
import type { Service } from './service.ts';
import { isCrowded } from './settings.ts';

/** Bounds every wait, for up to seven replicas. On two cores, a start beside 20 takes minutes. */
const WAIT_MS_MAX = 60_000;
const LARGE_WAIT_MS_MAX = 600_000;
const POLL_MS = 100;
const DEFAULT_PROBATION_MS = 30_000;
/** The time for the leader to move votes once a probation is over. */
const PROMOTION_MS = 2_000;

type Obstacle = string | false | undefined;

/** Waits until there is no obstacle. This is the check of progress without an operator. */
export async function until(
  { settings }: Deployment,
  obstacle: () => Obstacle | Promise<Obstacle>,
): Promise<void> {
  const limitMs = isCrowded(settings) ? LARGE_WAIT_MS_MAX : WAIT_MS_MAX;
  const endMs = nowMs() + limitMs;
  for (let reason = await obstacle(); reason; reason = await obstacle()) {
    if (nowMs() > endMs) throw new Error(`no progress within ${limitMs} ms: ${reason}`);
    await sleep(POLL_MS);
  }
}

export function untilReady(deployment: Deployment, services: readonly Service[]): Promise<void> {
  const obstacleOf = (service: Service): Obstacle => {
    const replicas = deployment.replicasOf([service]);
    const waiting = replicas.find(({ isReady }) => !isReady);
    if (waiting !== undefined) return `${waiting.name}: ${waiting.condition}`;
    return replicas.length !== service.size && `${service.name} runs ${replicas.length} replicas`;
  };
  return until(deployment, () => {
    // A step may have learned of a crash from another replica, before its event has been read.
    deployment.watch();
    return services.map(obstacleOf).find(Boolean);
  });
}

/**
 * Two losses in a row may hit the same job. The survivors then hold it back until the lost replica
 * returns, and report that.
 */
function awaitingReturn(
  { size, excuses, events, settings }: Deployment,
  replicas: readonly Replica[],
): readonly string[] {
  const isComplete = replicas.length >= Math.max(size, settings.hasWitness ? 2 : 1);
  if (!excuses.disturbance || isComplete) return [];
  const reports = events.find('error', events.find('joined').at(-1)?.atMs);
  return reports.flatMap(({ replica, text }) => {
    const [, kind, name] =
      /^(\w+) "(.+?)".* is held back.*crashes in a row: [2-9]/.exec(text) ?? [];
    if (kind === undefined || !replicas.some((it) => it.name === replica)) return [];
    return kind === 'cron' ? kind : `${kind} ${name}`;
  });
}

/** Waits until each of these replicas has taken a lock, and they run the singletons and the job. */
export async function untilServing(
  deployment: Deployment,
  replicas: readonly Replica[],
): Promise<void> {
  for (const replica of replicas) {
    const describe = (error: Error): string => `${replica.name} takes no lock: ${error.message}`;
    await until(deployment, () =>
      replica.call('POST', '/invoices/0').then(() => undefined, describe),
    );
  }
  const sinceMs = nowMs();
  const isTheirs = (event: AppEvent): boolean => replicas.some((it) => it.name === event.replica);
  const singletons = ['mailer', 'indexer', ...replicas.map(({ release }) => release)];
  const resources = ['cron', ...singletons.map((name) => `singleton ${name}`)];
  await until(deployment, () => {
    const samples = deployment.events.find('token', sinceMs).filter(isTheirs);
    const active = [
      ...samples.map(({ resource }) => resource),
      ...awaitingReturn(deployment, replicas),
    ];
    const idle = resources.find((it) => !active.includes(it));
    return idle && `${idle} does not run`;
  });
}

/** Waits until one replica does all the work, whichever the witness has chosen. */
export async function untilOneServes(deployment: Deployment): Promise<void> {
  let chosen: Replica | undefined;
  await until(deployment, async () => {
    const locks = deployment.replicas.map((it) => it.call('POST', '/invoices/0').then(() => it));
    chosen = await Promise.any(locks).catch(() => undefined);
    return chosen === undefined && 'no replica takes a lock';
  });
  await untilServing(deployment, [chosen!]);
}

export async function findLeaders(replicas: readonly Replica[]): Promise<readonly Replica[]> {
  const flags = await Promise.all(replicas.map((replica) => replica.metric('is_leader')));
  return replicas.filter((_, at) => flags[at] === 1);
}

/** Waits for one cluster that serves on all replicas. */
export async function untilSettled(deployment: Deployment): Promise<void> {
  await untilReady(deployment, deployment.services);
  await untilServing(deployment, deployment.routed);
  await untilReady(deployment, deployment.services);
  await until(deployment, async () => {
    const { length } = await findLeaders(deployment.routed);
    return length !== 1 && `there are ${length} leaders`;
  });
}

export async function untilProbationEnds({ replicas, settings }: Deployment): Promise<void> {
  const joinedMs = Math.max(...replicas.map((replica) => replica.joinedMs ?? nowMs()));
  const endMs = joinedMs + (settings.probationMs ?? DEFAULT_PROBATION_MS) + PROMOTION_MS;
  await sleep(Math.max(0, endMs - nowMs()));
}

/** Waits until the cluster has the redundancy that its size allows. */
export async function untilRedundant(deployment: Deployment): Promise<void> {
  const { size, redundantSize, settings } = deployment;
  // No metric shows the second of two votes, or the hosts that have votes.
  if ((size === 2 && !deployment.isWitnessed) || settings.layout === 'pm2')
    await untilProbationEnds(deployment);
  if (size < redundantSize) return;
  await until(deployment, async () => {
    const [leader] = await findLeaders(deployment.replicas);
    const tolerated = (await leader?.metric('app_failures_tolerated')) ?? 0;
    // An earlier release has no such metric, and no probation.
    return tolerated < 1 && `${size} replicas tolerate no failure`;
  });
}

export function untilReported(
  deployment: Deployment,
  services: readonly Service[],
  code: string,
  sinceMs: number,
): Promise<void> {
  return until(deployment, () => {
    const names = new Set(deployment.replicasOf(services).map(({ name }) => name));
    const errors = deployment.events.find('error', sinceMs);
    const isReported = errors.some((it) => it.code === code && names.has(it.replica));
    return !isReported && `none of ${[...names].join(', ')} reports ${code}`;
  });
}
