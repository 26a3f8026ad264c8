import { sum } from '../../queues/contest.ts';
import { median } from '../../report.ts';
import { formatTable, whole } from '../../table.ts';
import { timeRequests } from '../load.ts';
import { type Contents, describe } from './contents.ts';
import { onActive, withAlone, withForwarding, withReplicated } from './stores.ts';
import { byTurns, type Settings, WARM_UP_MS } from './turns.ts';

const CLIENTS = 30;
const HEAD = [
  `${CLIENTS} clients, commits per second`,
  'alone',
  'plain forwarding',
  'with `--data`',
  'share of alone',
];

export function measureWriters(contents: Contents, { rounds, turnMs }: Settings): Promise<string> {
  const compare = async (ports: readonly number[]): Promise<string> => {
    for (const port of ports) await rateOf(port, WARM_UP_MS);
    const cases = ports.map((port) => () => rateOf(port, turnMs));
    const [alone = [], forwarded = [], ours = []] = await byTurns(rounds, cases);
    const share = median(ours.map((rate, round) => rate / alone[round]!));
    const rates = [alone, forwarded, ours].map((it) => whole(median(it)));
    return formatTable([HEAD, [describe(contents), ...rates, share.toFixed(2)]]);
  };
  return withAlone(contents, (alone) =>
    withForwarding(contents, (forwarded) =>
      withReplicated(contents, (replicated) =>
        onActive(replicated, (port) => compare([alone, forwarded, port])),
      ),
    ),
  );
}

async function rateOf(port: number, durationMs: number): Promise<number> {
  const startMs = performance.now();
  const clients = Array.from({ length: CLIENTS }, () => timeRequests(port, 'POST', durationMs));
  const commits = sum((await Promise.all(clients)).map(({ count }) => count));
  return (1000 * commits) / (performance.now() - startMs);
}
