// The memory of a large map.
import { setTimeout as sleep } from 'node:timers/promises';
import { residentMb } from '../size/measure.ts';
import { formatTable, whole } from '../table.ts';
import { withVoters } from './replicas.ts';

const KEYS = 100_000;
/** V8 returns unused memory only after some seconds without work. */
const SETTLE_MS = 30_000;

export function measureKeys(): Promise<string> {
  return withVoters(async (voters) => {
    const measure = (): number[] => voters.map(({ pid }) => residentMb(pid!));
    await sleep(SETTLE_MS);
    const idle = measure();
    const rows = [['MB above idle', 'leader', 'writing follower', 'other follower']];
    const addRow = (title: string): void =>
      void rows.push([title, ...measure().map((mb, at) => whole(mb - idle[at]!))]);
    await voters[1].ask('fill', KEYS);
    addRow(`${whole(KEYS)} keys, just written`);
    await sleep(SETTLE_MS);
    addRow(`${SETTLE_MS / 1000} s later`);
    await Promise.all(voters.map((one) => one.ask('readFilled', KEYS)));
    await sleep(SETTLE_MS);
    addRow(`${SETTLE_MS / 1000} s after each replica has read them all`);
    return formatTable(rows);
  });
}
