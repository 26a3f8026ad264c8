import { performance } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Ensemble } from '../ensemble.ts';
import { LeadershipWatch } from '../failover/leadership-watch.ts';
import { checkEverywhere } from '../failover/round.ts';
import type { FailoverSystem } from '../failover/systems.ts';
import { Writer } from '../failover/writer.ts';
import {
  GRACE_MS,
  GRAY_FAULT_MS,
  PACE_MS,
  POLL_INTERVAL_MS,
  QUIET_AFTER_MS,
  STEADY_GAP_MS,
  STEADY_MS,
  WARM_UP_MS,
} from '../limits.ts';
import type { GrayCase } from './cases.ts';
import type { ClientRecord, GrayRound, Roles } from './result.ts';
import { roamWithEtcd3, roamWithOurClient, type RoamingClient } from './roaming-client.ts';
import type { GraySite } from './site.ts';

const WARM_UP_WRITERS_PER_NODE = 2;

interface Stage {
  readonly system: FailoverSystem;
  readonly ensemble: Ensemble;
  readonly site: GraySite;
}

/** The client of the server `id`. */
interface Observer {
  readonly id: number;
  readonly name: string;
  readonly writer: Writer;
  readonly roaming: RoamingClient | undefined;
}

/** Injects the fault while clients write, repairs it, and checks every server. */
export async function runGrayRound(
  stage: Stage,
  grayCase: GrayCase,
  number: number,
): Promise<GrayRound> {
  const { system, ensemble, site } = stage;
  if (grayCase.observes === 'latency') await warmUp(stage);
  const roles = await rolesIn(ensemble, number);
  const observers = await Promise.all(
    grayCase.clientsAt(roles).map((id) => observe(stage, grayCase, id)),
  );
  const writers = observers.map(({ writer }) => writer);
  const normalAtMs = performance.now();
  await sleep(GRACE_MS);
  if ((await rolesIn(ensemble, number)).leader !== roles.leader) {
    await Promise.all(writers.map((writer) => writer.stop()));
    throw new Error('the leader changed before the fault');
  }
  const watch = await LeadershipWatch.start(system.termsAt, ensemble.hosts);
  const scene = { ...roles, site, ensemble };
  const endPreparation = await grayCase.prepare?.(scene);
  const faultAtMs = performance.now();
  const repair = await grayCase.inject(scene);
  await endPreparation?.();
  await waitOutFault(grayCase, writers, faultAtMs);
  const repairAtMs = performance.now();
  const leaderChangesAtMs = watch.stop().map((atMs) => atMs - faultAtMs);
  const pauses = writers.map((writer) => pauseOf(writer, faultAtMs, repairAtMs));
  await repair();
  const isLockKept = await observers[0]!.roaming?.isLockKept();
  await Promise.all(writers.map((writer) => writer.stop()));
  await ensemble.waitUntilReady();
  for (const { name, writer } of observers) await checkEverywhere(stage, name, writer);
  ensemble.assertRunning();
  const clients = observers.map(({ id, writer }, at) => ({
    id,
    ...pauses[at]!,
    normalMs: writer.latenciesMs(normalAtMs, faultAtMs - QUIET_AFTER_MS),
    faultyMs: writer.latenciesMs(faultAtMs + (grayCase.adaptationMs ?? 0), repairAtMs),
  }));
  const failures = writers.flatMap((writer) => writer.failures);
  const doubled = writers.reduce((sum, writer) => sum + writer.doubled, 0);
  const lost = writers.reduce((sum, writer) => sum + writer.lost, 0);
  const failed = failures.length;
  return { roles, clients, leaderChangesAtMs, isLockKept, failed, failures, doubled, lost };
}

/** The chosen follower changes from round to round. */
async function rolesIn(ensemble: Ensemble, number: number): Promise<Roles> {
  const position = await ensemble.leaderPosition();
  if (position === undefined) throw new Error('there is no leader');
  const leader = ensemble.idOf(position);
  const followers = ensemble.hosts.map((_, at) => ensemble.idOf(at)).filter((id) => id !== leader);
  const chosen = followers[number % followers.length]!;
  return { leader, chosen, others: followers.filter((id) => id !== chosen) };
}

async function warmUp({ system, ensemble }: Stage): Promise<void> {
  const hosts = Array.from({ length: WARM_UP_WRITERS_PER_NODE }, () => ensemble.hosts).flat();
  const writers = hosts.map((host, at) => new Writer(system.openRegister(host, `warm-up-${at}`)));
  await Promise.all(writers.map((writer) => writer.start()));
  await sleep(WARM_UP_MS);
  await Promise.all(writers.map((writer) => writer.stop()));
}

async function observe(
  { system, ensemble: { hosts } }: Stage,
  grayCase: GrayCase,
  id: number,
): Promise<Observer> {
  const [host, name] = [hosts[id - 1]!, `gray-${id}`];
  const roam = (): Promise<RoamingClient> =>
    system.hasTree ? roamWithOurClient(hosts, host, name) : roamWithEtcd3(hosts, name);
  const roaming = grayCase.hasRoamingClient && (await roam());
  const writer = new Writer(roaming ?? system.openRegister(host, name), PACE_MS);
  await writer.start();
  return { id, name, writer, roaming };
}

async function waitOutFault(
  { observes }: GrayCase,
  writers: readonly Writer[],
  faultAtMs: number,
): Promise<void> {
  const isSteady = (sinceMs: number): boolean =>
    sinceMs > faultAtMs + QUIET_AFTER_MS &&
    writers.every((writer) => writer.longestGap(sinceMs).ms < STEADY_GAP_MS);
  while (performance.now() < faultAtMs + GRAY_FAULT_MS) {
    await sleep(POLL_INTERVAL_MS);
    if (observes === 'pause' && isSteady(performance.now() - STEADY_MS)) return;
  }
}

/** Must be called at `nowMs`. The time before the fault is not part of a pause. */
function pauseOf(
  writer: Writer,
  faultAtMs: number,
  nowMs: number,
): Pick<ClientRecord, 'pauseMs' | 'isStillWaiting'> {
  const { ms, beganMs } = writer.longestGap(faultAtMs);
  const endMs = beganMs + ms;
  return {
    pauseMs: endMs - Math.max(beganMs, faultAtMs),
    isStillWaiting: endMs >= nowMs,
  };
}
