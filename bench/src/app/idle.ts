import { setTimeout as sleep } from 'node:timers/promises';
import { ServerProcess } from '@bellwether/testbed';
import { readCpuUs } from '../cpu.ts';
import { residentMb } from '../size/measure.ts';
import { formatTable, whole } from '../table.ts';
import { withVoters } from './replicas.ts';

/** V8 returns the garbage of the start some seconds after it. */
const SETTLE_MS = 20_000;
const MEASURE_MS = 15_000;

/** The cost of replicas that run one singleton and do nothing else, beside an empty process. */
export function measureIdle(): Promise<string> {
  return withVoters(async (voters) => {
    const empty = new ServerProcess([process.execPath, '-e', 'setInterval(() => {}, 1e9)']);
    await Promise.all(voters.map((one) => one.ask('declare')));
    await sleep(SETTLE_MS);
    const pids = [empty, ...voters].map(({ pid }) => pid!);
    const beforeUs = pids.map((pid) => readCpuUs([pid])!);
    await sleep(MEASURE_MS);
    const names = ['empty Node.js process', 'leader', 'follower', 'follower'];
    const emptyMb = residentMb(empty.pid!);
    const rows = pids.map((pid, at) => {
      const percent = (readCpuUs([pid])! - beforeUs[at]!) / MEASURE_MS / 10;
      const mb = residentMb(pid);
      return [names[at]!, whole(mb), whole(mb - emptyMb), percent.toFixed(1)];
    });
    await empty.end('SIGKILL');
    return formatTable([['idle', 'resident MB', 'above empty', '% of a core'], ...rows]);
  });
}
