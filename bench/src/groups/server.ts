import { tmpdir } from 'node:os';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { askMode, poll, removeDirectory, ServerSet, TestServer } from '@bellwether/testbed';
import { builtFile, type Checkout } from '../checkout.ts';
import { readCpuUs } from '../cpu.ts';
import { say } from '../program.ts';
import { median } from '../report.ts';
import { residentMb } from '../size/measure.ts';
import { formatTable, whole } from '../table.ts';

/** Each group needs a port, so the server gets a loopback address of its own. */
const CLIENT = { address: '127.0.61.1', port: 10_000 };
const CREATION_MS_MAX = 3_600_000;
/** V8 collects the garbage of the creation some time after it. */
const SETTLE_MS = 60_000;
/** One such collection takes seconds, so the table has the median of these windows too. */
const WINDOWS = 13;
const WINDOW_MS = 5_000;

/** The cost of one server that leads this many trees without clients. */
export async function serverTable(checkouts: readonly Checkout[], count: number): Promise<string> {
  const rows = [
    [`a server with ${whole(count)} idle groups`, '% of a core: median', 'mean', 'resident MB'],
  ];
  for (const checkout of checkouts) {
    say(`${checkout.name}: creating ${count} groups`);
    const set = serverWith(checkout, count);
    try {
      rows.push([checkout.name, ...(await measure(set, count))]);
    } finally {
      await set.destroy();
    }
  }
  return formatTable(rows);
}

function serverWith(checkout: Checkout, count: number): ServerSet {
  const cli = builtFile(checkout, 'packages/bellwether/bundle/cli.js');
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-bench-'));
  const [file, dataDir] = [join(directory, 'server.yaml'), join(directory, 'data')];
  const groups = Array.from({ length: count }, (_, at) => ({
    name: `group${at}`,
    port: CLIENT.port + 1 + at,
  }));
  writeFileSync(file, JSON.stringify({ nodeId: 1, dataDir, client: CLIENT, groups }));
  const server = new TestServer(CLIENT.port, [process.execPath, cli, 'serve', file], {
    host: CLIENT.address,
    outputTo: { file: join(directory, 'log') },
  });
  return new ServerSet([server], () => removeDirectory(directory));
}

async function measure(set: ServerSet, count: number): Promise<string[]> {
  await set.startAll();
  const askLast = (): Promise<string | undefined> => {
    set.assertRunning();
    return askMode(`${CLIENT.address}:${CLIENT.port + count}`);
  };
  await poll('the last group serves', CREATION_MS_MAX, askLast, 500);
  await sleep(SETTLE_MS);
  const pid = set.servers[0]!.pid!;
  const percents: number[] = [];
  while (percents.length < WINDOWS) {
    const beforeUs = readCpuUs([pid])!;
    await sleep(WINDOW_MS);
    percents.push((readCpuUs([pid])! - beforeUs) / WINDOW_MS / 10);
  }
  const mean = percents.reduce((sum, each) => sum + each) / WINDOWS;
  return [median(percents).toFixed(1), mean.toFixed(1), whole(residentMb(pid))];
}
