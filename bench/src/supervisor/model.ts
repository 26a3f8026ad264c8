// Compares the prediction of `bellwether plan --run` with replicas that are killed at random.
import { setTimeout as sleep } from 'node:timers/promises';
import { machineMs } from '../app/load.ts';
import { alternate, comparison, predictionOf, sum } from '../random-faults.ts';
import { median } from '../report.ts';
import { timeProgramAlone } from './pauses.ts';
import { type Trio, WEB_PROGRAM, whenRunning, withSupervisorsOf } from './trio.ts';
import { Visitor } from './visitor.ts';

export interface ModelSettings {
  readonly clusters: number;
  readonly seconds: number;
  readonly seed: number;
}

/** Means. A killed replica is also down while it starts. */
const NODE = { upMs: 100_000, downMs: 8_000 };
const PROGRAM = [...WEB_PROGRAM, '3000'] as const;
/** All replicas begin healthy, so the first seconds do not count. */
const WARM_UP_MS = 20_000;
const PROBE_MS = 100;
const OUTAGE_MS_MIN = 500;

/** Starts one cluster after the other, and runs `body` on all. */
function withTrios<T>(
  count: number,
  body: (trios: readonly Trio[]) => Promise<T>,
  started: readonly Trio[] = [],
): Promise<T> {
  if (started.length === count) return body(started);
  return withSupervisorsOf(
    () => ['--', ...PROGRAM],
    async (trio) => {
      await whenRunning(trio);
      return withTrios(count, body, [...started, trio]);
    },
  );
}

/** From the start of a standby until it forwards a request. */
async function timeReturn(trio: Trio): Promise<number> {
  const standby = trio.others((await whenRunning(trio)).active)[0]!;
  await standby.process.kill();
  const startMs = machineMs();
  standby.process.start();
  const answeredMs = await new Promise<number>((resolve) => {
    const visitor = new Visitor(standby.port, 'GET', {
      onAnswer() {
        visitor.stop();
        resolve(machineMs());
      },
    });
  });
  await whenRunning(trio);
  return answeredMs - startMs;
}

/** Resolves with the number of faults, and with the times in which no replica has answered. */
async function disturb(trio: Trio, name: string, returnMs: number, fromMs: number, toMs: number) {
  const outagesMs: number[] = [];
  let lastMs = fromMs;
  const onAnswer = (): void => {
    const nowMs = Math.min(Math.max(machineMs(), fromMs), toMs);
    if (nowMs - lastMs > OUTAGE_MS_MIN) outagesMs.push(nowMs - lastMs);
    lastMs = nowMs;
  };
  const options = { pauseMs: PROBE_MS, onAnswer };
  const visitors = trio.members.map(({ port }) => new Visitor(port, 'GET', options));
  const faults = trio.members.map(({ process }) =>
    alternate(`${name} ${process.name}`, NODE, toMs, async () => {
      await process.kill();
      return () => {
        process.start();
        return sleep(returnMs);
      };
    }),
  );
  const count = sum(await Promise.all(faults));
  for (const visitor of visitors) visitor.stop();
  onAnswer();
  return { faults: count, outagesMs };
}

export function measureModel({ clusters, seconds, seed }: ModelSettings): Promise<string> {
  return withTrios(clusters, async (trios) => {
    const startMs = await timeProgramAlone(undefined, PROGRAM);
    const returnsMs: number[] = [];
    for (const trio of trios.slice(0, 3)) returnsMs.push(await timeReturn(trio));
    const returnMs = median(returnsMs);
    const times = { 'program-start': startMs, mtbf: NODE.upMs, mttr: NODE.downMs + returnMs };
    const flags = Object.entries(times).map(([name, ms]) => `--${name} ${Math.round(ms) / 1000}s`);
    const command = `plan --run --common 0 ${flags.join(' ')}`;
    const predicted = predictionOf(command);

    const totalMs = seconds * 1000;
    const fromMs = machineMs() + WARM_UP_MS;
    const results = await Promise.all(
      trios.map((trio, at) => disturb(trio, `${seed} ${at}`, returnMs, fromMs, fromMs + totalMs)),
    );
    const outages = results.map((it) => it.outagesMs);
    const summary =
      `${clusters} clusters had ${sum(results.map((it) => it.faults))} faults and ` +
      `${outages.flat().length} outages in ${seconds} s. The prediction is from \`bellwether ${command}\`.`;
    return `${comparison('time without answers', predicted, outages, totalMs)}\n\n${summary}`;
  });
}
