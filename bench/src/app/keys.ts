// The memory of a large map.
import { setTimeout as sleep } from 'node:timers/promises';
import { residentMb } from '../size/measure.ts';
import { formatTable, whole } from '../table.ts';
import { type Voters, withVoters } from './replicas.ts';

const KEYS = 100_000;
const IDLE_MS = 20_000;
/** V8 returns unused memory up to 100 s after its last full collection. */
const SETTLE_MS = 120_000;

/** The most that any replica has grown by: after the writes, later, and after reading all keys. */
async function measure(voters: Voters): Promise<string[]> {
  await sleep(IDLE_MS);
  const idleMb = voters.map(({ pid }) => residentMb(pid!));
  const grownMb = (): string =>
    whole(Math.max(...voters.map(({ pid }, at) => residentMb(pid!) - idleMb[at]!)));
  await voters[1].ask('fill', KEYS);
  const written = grownMb();
  await sleep(SETTLE_MS);
  const settled = grownMb();
  await Promise.all(voters.map((one) => one.ask('readFilled', KEYS)));
  await sleep(SETTLE_MS);
  return [written, settled, grownMb()];
}

export async function measureKeys(): Promise<string> {
  const [onDisk, inMemory] = await Promise.all([
    withVoters(measure, { dataDir: 'data' }),
    sleep(IDLE_MS / 2).then(() => withVoters(measure)),
  ]);
  return formatTable([
    [`${whole(KEYS)} keys, MB above idle`, 'just written', 'settled', 'settled after reading all'],
    ['with `dataDir`', ...onDisk],
    ['without', ...inMemory],
  ]);
}
