import { isInstalled } from '@bellwether/testbed';
import { assert } from '../assert.ts';
import { say } from '../program.ts';
import { median, mediansOf } from '../report.ts';
import { formatTable, whole } from '../table.ts';
import { type Ways, withHaproxy } from './haproxy.ts';
import { CONNECTIONS, measureRate, timeRequests } from './load.ts';
import { whenRunning, withSupervisors } from './trio.ts';

/** V8 optimizes the forwarding only after some thousand requests. */
const WARM_UP_SECONDS = 3;
const HEAD = [
  'small requests',
  'GET p50, ms',
  'added',
  'p99',
  'POST p50, ms',
  'added',
  `GET/s, ${CONNECTIONS} at once`,
];

type Turn = readonly [p50Ms: number, p99Ms: number, postMs: number, rateOrNaN: number];

/** The cost of each way to the same program. */
export function measureRequests(rounds: number, seconds: number): Promise<string> {
  return withSupervisors([], async (trio, programPort) => {
    const { active } = await whenRunning(trio);
    const own = {
      direct: programPort,
      'through the active replica': active.port,
      'through a standby': trio.others(active)[0]!.port,
    };
    const table = await withHaproxy(programPort, (ways) =>
      compare({ ...own, ...ways }, rounds, seconds),
    );
    assert((await whenRunning(trio)).active === active, 'the program has not moved');
    return table;
  });
}

async function compare(ways: Ways, rounds: number, seconds: number): Promise<string> {
  const hasWrk = isInstalled('wrk');
  if (!hasWrk) say('the rates are skipped: wrk is not in the PATH (Debian: apt-get install wrk)');
  const results = Object.entries(ways).map(([name, port]) => ({ name, port, turns: [] as Turn[] }));
  for (let round = 0; round <= rounds; round += 1) {
    for (const turn of results.keys()) {
      const { name, port, turns } = results[(turn + round) % results.length]!;
      const latencies = await timeRequests(port, 'GET', seconds * 1000);
      const postMs = (await timeRequests(port, 'POST', seconds * 500)).percentileUs(0.5) / 1e3;
      const [p50Ms, p99Ms] = [
        latencies.percentileUs(0.5) / 1e3,
        latencies.percentileUs(0.99) / 1e3,
      ];
      const rate = hasWrk ? await measureRate(port, round === 0 ? WARM_UP_SECONDS : seconds) : NaN;
      const when = round === 0 ? 'warm-up' : `round ${round}`;
      say(`${name}, ${when}: p50 ${p50Ms.toFixed(3)} ms${hasWrk ? `, ${whole(rate)}/s` : ''}`);
      if (round > 0) turns.push([p50Ms, p99Ms, postMs, rate]);
    }
  }
  const direct = results[0]!.turns;
  const rows = results.map(({ name, turns }) => {
    const [p50Ms, p99Ms, postMs, rate] = mediansOf(turns);
    const addedMs = (at: 0 | 2) =>
      median(turns.map((turn, round) => turn[at] - direct[round]![at]));
    const times = [p50Ms!, addedMs(0), p99Ms!, postMs!, addedMs(2)].map((ms) => ms.toFixed(3));
    return [name, ...times, hasWrk ? whole(rate!) : 'n/a'];
  });
  return formatTable([HEAD, ...rows]);
}
