import { formatTable } from '../../table.ts';
import { timeRequests } from '../load.ts';
import { describe } from './contents.ts';
import { onActive, type Replicated, withAlone, withForwarding, withReplicated } from './stores.ts';
import { addedMs, byTurns, percentileMs, type Settings, WARM_UP_MS } from './turns.ts';

const HEAD = ['a GET while nothing changes, ms', 'p50', 'p99', 'above plain forwarding'];

export function measureIdle(large: Replicated, settings: Settings): Promise<string> {
  return withAlone({}, (alone) =>
    withForwarding({}, (forwarded) =>
      withReplicated({}, (empty) =>
        onActive(empty, (emptyPort) =>
          onActive(large, (largePort) =>
            compare(settings, [
              ['the program alone', alone],
              ['plain forwarding', forwarded],
              [describe(empty.contents), emptyPort],
              [describe(large.contents), largePort],
            ]),
          ),
        ),
      ),
    ),
  );
}

/** @param ways the program alone, plain forwarding, and then those with a folder */
async function compare(
  { rounds, turnMs }: Settings,
  ways: readonly (readonly [name: string, port: number])[],
): Promise<string> {
  for (const [, port] of ways) await timeRequests(port, 'GET', WARM_UP_MS);
  const cases = ways.map(
    ([, port]) =>
      () =>
        timeRequests(port, 'GET', turnMs),
  );
  const results = await byTurns(rounds, cases);
  const rows = results.map((turns, at) => [
    ways[at]![0],
    percentileMs(turns, 0.5).toFixed(3),
    percentileMs(turns, 0.99).toFixed(3),
    at < 2 ? '' : addedMs(turns, results[1]!).toFixed(3),
  ]);
  return formatTable([HEAD, ...rows]);
}
