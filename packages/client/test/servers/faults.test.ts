import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { Client } from '../../src/client.ts';
import { LocalJudge } from '../../src/testing/judge.ts';
import { findLeftovers, judgeTheEnd } from '../../src/testing/leftovers.ts';
import { Nemesis, STRIKES } from '../soak/nemesis.ts';
import { Player } from '../../src/testing/player.ts';
import { seededRandom } from '../soak/random.ts';
import { CutRuntime } from './cut-runtime.ts';
import { Ensemble } from './ensemble.ts';
import { TESTED, titleOf } from './systems.ts';

/*
 * A short version of the soak test (`npm run proof -- soak`): kills and pauses servers and
 * partitions clients for a few seconds. CLIENT_FAULTS_MS=60000 runs it longer.
 */

const FAULTS_MS = Number(process.env['CLIENT_FAULTS_MS'] ?? 5_000);
const RECOVERY_MS_MAX = 30_000;
const SESSION_TIMEOUT_MS = 2_000;
const CLIENTS = 4;

describe.each(TESTED.map((system) => [titleOf(system), system] as const))(
  '%s',
  (_title, system) => {
    it.skipIf(system.missing !== undefined)(
      'recipes stay safe through server crashes, pauses and client partitions, and recover afterwards',
      async () => {
        const ensemble = await Ensemble.start(system, 3);
        const judge = new LocalJudge();
        const runtimes = Array.from({ length: CLIENTS }, () => new CutRuntime());
        const players = runtimes.map((runtime, index) =>
          makePlayer(ensemble, judge, runtime, index),
        );
        try {
          await run(ensemble, judge, players, runtimes);
        } finally {
          await Promise.all(players.map(({ client }) => client.close()));
          await ensemble.stop();
        }
      },
      FAULTS_MS + RECOVERY_MS_MAX + 60_000,
    );
  },
);

function makePlayer(
  { connectString }: Ensemble,
  judge: LocalJudge,
  runtime: CutRuntime,
  index: number,
): Player {
  return new Player({
    servers: connectString,
    index,
    clients: CLIENTS,
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
    pauseMs: 50,
    judge,
    runtime,
    random: seededRandom(index),
  });
}

async function run(
  ensemble: Ensemble,
  judge: LocalJudge,
  players: readonly Player[],
  runtimes: readonly CutRuntime[],
): Promise<void> {
  for (const player of players) player.play();
  const nemesis = new Nemesis({
    ensemble,
    // This process is never paused, because it runs the checks.
    strikes: STRIKES.filter((strike) => strike !== 'worker frozen'),
    workers: [],
    clients: CLIENTS,
    cut: (client) => runtimes[client]!.cut(),
    heal: (client) => runtimes[client]!.heal(),
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
    random: seededRandom(CLIENTS),
  });
  await nemesis.strikeUntil(performance.now() + FAULTS_MS);
  await expectProgress(players);
  const unsettled = await Promise.all(players.map((player) => player.settle(RECOVERY_MS_MAX)));
  expect(unsettled.flat()).toEqual([]);
  await Promise.all(players.map((player) => player.rest()));
  console.log([...nemesis.strikes].join(', '), '|', judge.ledger.summary);
  expect(players.flatMap(({ problems }) => problems)).toEqual([]);
  await expectCleanEnd(ensemble, judge);
  for (const { client } of players) {
    expect(client.watchCount).toBe(0);
    expect(client.listenerCount('state') + client.listenerCount('closed')).toBe(0);
  }
}

/** Checks that every player makes progress again. */
async function expectProgress(players: readonly Player[]): Promise<void> {
  const before = players.map(({ progress }) => new Map(progress));
  const isStuck = (): string[] =>
    players.flatMap(({ progress }, at) =>
      [...progress]
        .filter(([role, count]) => count <= (before[at]!.get(role) ?? 0))
        .map(([role, count]) => `client ${at}: ${role} after ${count}`),
    );
  const untilMs = performance.now() + RECOVERY_MS_MAX;
  while (isStuck().length > 0 && performance.now() < untilMs) await sleep(50);
  expect(isStuck()).toEqual([]);
}

async function expectCleanEnd(ensemble: Ensemble, judge: LocalJudge): Promise<void> {
  const client = await Client.connect(ensemble.connectString);
  try {
    expect(await judgeTheEnd(client, judge)).toEqual([]);
    await expect.poll(() => findLeftovers(client)).toEqual([]);
  } finally {
    await client.close();
  }
}
