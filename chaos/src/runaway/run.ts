/* `npm run proof -- runaway`: see chaos/README.md. */
import { parseArgs } from 'node:util';
import { Client } from '@bellwether/client';
import { Lock } from '@bellwether/client/recipes';
import { whyNoMemoryCaps } from '@bellwether/testbed';
import { CappedCluster } from './capped-cluster.ts';
import { LARGE, ROOT, type Runaway, RUNAWAYS } from './runaways.ts';

const USAGE = `usage: npm run proof -- runaway [--mb 700] [--only CLIENT,...] [--no-quota]
  --mb         the memory of each node
  --no-quota   turns the protection off, so that the proof fails
  clients: ${Object.keys(RUNAWAYS).join(', ')}`;
const EXIT = { fine: 0, found: 1, usage: 2, impossible: 77, interrupted: 130 } as const;
const LOCK = '/lock';
/** More than the writes in flight, by which the nodes can overshoot the quota. */
const DELETIONS = 40;

const print = (line: string): void => void process.stdout.write(`${line}\n`);

async function withClients(
  servers: readonly string[],
  work: (...clients: Client[]) => Promise<unknown>,
): Promise<void> {
  const clients = servers.map((it) => new Client(it, { sessionTimeoutMs: 30_000 }));
  try {
    await work(...clients);
  } finally {
    await Promise.all(clients.map((client) => client.close()));
  }
}

async function prove(cluster: CappedCluster, runaway: Runaway): Promise<void> {
  const phase = async (name: string, work: () => Promise<unknown>): Promise<void> => {
    const startedMs = performance.now();
    await work();
    await cluster.waitForEqualTrees();
    const seconds = ((performance.now() - startedMs) / 1e3).toFixed(1);
    // A new session reads, creates and deletes.
    await withClients([cluster.connectString], (client) => new Lock(client, LOCK).use(() => {}));
    print(`  ${name}: ${seconds} s, at most ${Math.round(cluster.takePeakBytes() / 1e6)} MB`);
  };
  await withClients(cluster.hosts, async (...clients) => {
    for (const path of [ROOT, LOCK]) await clients[0]!.create(path);
    await phase('run away', () => runaway.run(clients, cluster.servers[0]!));
    if (runaway.fillsTree) print(`  ${await clients[0]!.getAllChildrenNumber(ROOT)} znodes`);
  });
  if (!runaway.fillsTree) return;
  await cluster.waitForHealth(/of the memory quota/);
  await phase('restart all', () => cluster.killAll().then(() => cluster.startAll()));
  await phase('replace a disk', () => cluster.replaceDisk());
  await phase('delete and write', () => withClients([cluster.connectString], makeRoom));
}

async function makeRoom(client: Client): Promise<void> {
  const { children } = await client.getChildren(ROOT);
  for (const name of children.slice(0, DELETIONS)) await client.deleteTree(`${ROOT}/${name}`);
  await client.create('/after', LARGE);
}

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      mb: { type: 'string', default: '700' },
      only: { type: 'string' },
      'no-quota': { type: 'boolean' },
      help: { type: 'boolean' },
    },
  });
  const names = values.only?.split(',') ?? Object.keys(RUNAWAYS);
  if (values.help === true || !/^\d+$/.test(values.mb) || names.some((it) => !(it in RUNAWAYS))) {
    print(USAGE);
    return values.help === true ? EXIT.fine : EXIT.usage;
  }
  const missing = whyNoMemoryCaps();
  if (missing !== undefined) {
    print(missing);
    return EXIT.impossible;
  }
  const settings = values['no-quota'] === true ? ['bellwether.memoryQuotaBytes=0'] : [];
  for (const name of names) {
    print(name);
    const cluster = await CappedCluster.start(Number(values.mb) * 1e6, settings);
    try {
      await prove(cluster, RUNAWAYS[name]!);
    } catch (error) {
      print(`${cluster.logs()}\n${name} failed: ${(error as Error).stack}`);
      return EXIT.found;
    } finally {
      await cluster.destroy();
    }
  }
  return EXIT.fine;
}

for (const signal of ['SIGINT', 'SIGTERM'])
  process.on(signal, () => process.exit(EXIT.interrupted));
process.exit(await main());
