// Compares the prediction of `bellwether plan` with pairs whose parts fail at random.
import { setTimeout as sleep } from 'node:timers/promises';
import { machineMs } from '../app/load.ts';
import { alternate, comparison, drawsOf, predictionOf, sum } from '../random-faults.ts';
import { mediansOf } from '../report.ts';
import { whole } from '../table.ts';
import { HOSTS, Pair, type Site } from './pair.ts';
import { freeze, kill } from './pauses.ts';

export interface ModelSettings {
  readonly pairs: number;
  readonly seconds: number;
  readonly seed: number;
}

/** Means. A killed replica is also down while it starts. */
const NODE = { upMs: 15_000, downMs: 5_000 };
const WITNESS = { upMs: 40_000, downMs: 10_000 };
/** The other failures are freezes, because many starts at once would saturate the machine. */
const KILLED_SHARE = 0.25;
/** That of `joinCluster`; the default of `plan` is a server's. */
const TIMING = '--tick 50ms --heartbeat 100ms --timeout-min 400ms';
/** All parts begin healthy, so the first seconds do not count. */
const WARM_UP_MS = 10_000;
const PROBE_MS = 100;
const OUTAGE_MS_MIN = 250;
const CALIBRATIONS = 3;

/** Times the restart of the only voter, and the other's return until it votes. */
async function calibrate(pair: Pair): Promise<number[]> {
  const resume = await freeze(pair, 1);
  await pair.nextWrite(machineMs() + PROBE_MS);
  const restart = await kill(pair, 2);
  const killedMs = machineMs();
  await restart();
  const startMs = (await pair.nextWrite(killedMs)) - killedMs;
  const resumedMs = machineMs();
  await resume();
  await pair.untilWhole();
  return [startMs, machineMs() - resumedMs];
}

function planned(startMs: number, rejoinMs: number) {
  const times = {
    mtbf: NODE.upMs,
    mttr: NODE.downMs + KILLED_SHARE * startMs,
    'witness-mtbf': WITNESS.upMs,
    'witness-mttr': WITNESS.downMs,
    'witness-rejoin': rejoinMs,
  };
  const flags = Object.entries(times).map(([name, ms]) => `--${name} ${Math.round(ms) / 1000}s`);
  const command = `plan ${TIMING} --common 0 --silent ${100 * (1 - KILLED_SHARE)} ${flags.join(' ')}`;
  return { command, predicted: predictionOf(command) };
}

/** Resolves with the number of faults, once the pair is whole again. */
async function disturb(pair: Pair, name: string, startMs: number, endMs: number): Promise<number> {
  const starts = new Map<number, Promise<void>>();
  const ofNodes = HOSTS.map((host) => {
    const kinds = drawsOf(`${name} ${host} kind`);
    return alternate(`${name} ${host}`, NODE, endMs, async () => {
      if (kinds() >= KILLED_SHARE) return freeze(pair, host);
      const restart = await kill(pair, host);
      return () => {
        // A start may wait for the other replica, and be ended by the next kill.
        const start = restart();
        start.catch(() => undefined);
        starts.set(host, start);
        return sleep(startMs);
      };
    });
  });
  const ofWitness = alternate(`${name} witness`, WITNESS, endMs, async () => {
    pair.relay.fail();
    return async () => pair.relay.recover();
  });
  const faults = sum(await Promise.all([...ofNodes, ofWitness]));
  await pair.nextWrite(machineMs());
  await Promise.all(starts.values());
  await pair.untilWhole();
  return faults;
}

export async function measureModel(site: Site, settings: ModelSettings): Promise<string> {
  const pairs: Pair[] = [];
  while (pairs.length < settings.pairs) {
    pairs.push(await Pair.start(site, { subject: 'map', hasWitness: true, probeMs: PROBE_MS }));
  }
  const timings: number[][] = [];
  for (const pair of pairs.slice(0, CALIBRATIONS)) timings.push(await calibrate(pair));
  const [startMs = 0, rejoinMs = 0] = mediansOf(timings);
  const { command, predicted } = planned(startMs, rejoinMs);

  const totalMs = settings.seconds * 1000;
  const endMs = machineMs() + WARM_UP_MS + totalMs;
  const faults = await Promise.all(
    pairs.map((pair, at) => disturb(pair, `${settings.seed} ${at}`, startMs, endMs)),
  );
  const writes = await Promise.all(pairs.map((pair) => pair.checkWrites()));
  await Promise.all(pairs.map((pair) => pair.stop()));

  const outages = pairs.map((pair) =>
    pair.gapsMs(endMs - totalMs, endMs).filter((ms) => ms > OUTAGE_MS_MIN),
  );
  const table = comparison('time without writes', predicted, outages, totalMs);
  const summary =
    `${pairs.length} pairs had ${sum(faults)} faults and ${outages.flat().length} outages in ${settings.seconds} s, ` +
    `and lost none of ${whole(sum(writes))} acknowledged writes. The prediction is from \`bellwether ${command}\`.`;
  return `${table}\n\n${summary}`;
}
