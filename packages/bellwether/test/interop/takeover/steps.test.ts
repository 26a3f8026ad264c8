import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from '@bellwether/client';
import { Lock } from '@bellwether/client/recipes';
import { BUILT_COMMAND, titled } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import { findReleases } from '../../moving/apache-server.ts';
import { DEADLINE_MS, IDS, Site, started } from '../../takeover/site.ts';
import { poll } from '../poll.ts';
import { RawClient } from '../raw-client.ts';
import { java, kazoo } from '../requirements.ts';
import type { ServerProcess } from '../server-process.ts';
import { ApacheEnsemble } from './apache-ensemble.ts';
import { HOLDERS, type Holder } from './holders.ts';

const PAGE = new URL('../../../../../docs/migrating/takeover.md', import.meta.url);
const PAUSE_MS_MAX = 3_000;
/** The pause depends on the machine's load, and on up to 2 s of random back-off in Java's client. */
const IS_TIMED = process.env['TAKEOVER_TIMED'] !== 'no';
const ZNODES = Number(process.env['TAKEOVER_ZNODES'] ?? 10_000);
/** Writes of each holder, before the takeover and after it. */
const WRITES = 300;

const releases = (java.missing ?? kazoo.missing) === undefined ? findReleases() : [];
const cases = releases.flatMap((release) =>
  (['SIGTERM', 'SIGKILL'] as const).map((signal) => ({ ...release, signal })),
);

/** The command of a numbered step of the page. */
function commandOf(step: number): string {
  return new RegExp(`^${step}\\. [^]*?\`\`\`sh\\n +(.*)`, 'm').exec(
    readFileSync(PAGE, 'utf8'),
  )![1]!;
}

/** Runs it on a machine of the site. */
function runStep(step: number, site: Site, id = 1): ServerProcess {
  const here: Readonly<Record<string, readonly string[]>> = {
    bellwether: [BUILT_COMMAND],
    'zk1,zk2,zk3': [site.hosts],
    'zk1:2181': [site.clients],
    'zoo.cfg': [site.path(id, 'zoo.cfg'), '--port-offset', '1'],
    'takeover.key': [join(site.directory, 'takeover.key')],
  };
  return started(
    process.execPath,
    ...commandOf(step)
      .split(' ')
      .flatMap((word) => here[word] ?? word),
  );
}

async function outputOf(command: ServerProcess): Promise<string> {
  await command.waitForEnd();
  expect(command.exitCode, command.output).toBe(0);
  return command.output;
}

async function fill(client: RawClient, names: readonly string[]): Promise<void> {
  const own = names.flatMap((name) => [`/${name}`, `/${name}/lock`, `/${name}/writes`]);
  for (const path of ['/signal', ...own]) await client.create(path, '');
  for (let made = 0; made < ZNODES; made += 1_000) {
    const paths = Array.from({ length: 1_000 }, (_, i) => (i === 0 ? `/${made}` : `/${made}/${i}`));
    await Promise.all(paths.map((path) => client.create(path, 'x'.repeat(100))));
  }
  await client.close();
}

async function awaitWrites(site: Site, names: readonly string[]): Promise<void> {
  const client = await RawClient.connect(site.port(1, 'client'));
  const countOf = async (name: string): Promise<number> =>
    (await client.getData(`/${name}/writes`)).stat.numChildren;
  for (const name of names) {
    const wanted = (await countOf(name)) + WRITES;
    await poll(
      `${name} writes`,
      DEADLINE_MS,
      async () => (await countOf(name)) >= wanted || undefined,
    );
  }
  await client.close();
}

/** @returns its longest pause */
async function expectAllKept(
  name: string,
  holder: Holder,
  clients: readonly Client[],
): Promise<number> {
  const { sessions, expired, writes, unknown, pauseMs } = await holder.seen();
  expect({ name, expired, sessions }).toEqual({
    name,
    expired: 0,
    sessions: Array(4).fill(sessions[0]),
  });
  const acknowledged = Array.from({ length: writes }, (_, i) => i).filter(
    (i) => !unknown.includes(i),
  );
  for (const client of clients) {
    await client.sync('/');
    const there = new Set((await client.getChildren(`/${name}/writes`)).children);
    expect(acknowledged.filter((i) => !there.has(String(i)))).toEqual([]);
  }
  const rival = new Lock(clients[0]!, `/${name}/lock`);
  expect(await rival.tryAcquire()).toBeUndefined();
  holder.release();
  await (await rival.acquire()).release();
  return pauseMs;
}

const missing = cases.length === 0 ? 'no ZooKeeper, Java or kazoo' : undefined;
const title = titled('the steps of docs/migrating/takeover.md, under load', missing);

describe.skipIf(missing)(title, { timeout: 600_000 }, () => {
  it.each(cases)('from $version, stopped by $signal: clients keep all', async (release) => {
    const site = await Site.make();
    const old = new ApacheEnsemble(site, release);
    // Our client needs 3.5.
    const names = (['java', 'kazoo', 'own'] as const).slice(
      0,
      release.version.startsWith('3.4') ? 2 : 3,
    );
    await fill(await RawClient.connect(site.port(await old.start(), 'client')), names);
    const holders: Holder[] = [];
    for (const name of names) holders.push(await HOLDERS[name](site.clients));

    execFileSync('sh', ['-c', commandOf(1)], { cwd: site.directory });
    const nodes = IDS.map((id) => runStep(2, site, id));
    for (const node of nodes) await node.waitForOutput(/up to date with ZooKeeper/);
    const check = await outputOf(runStep(3, site));
    const takeover = runStep(4, site);
    await takeover.waitForOutput(/^Ready/m);
    await awaitWrites(site, names);
    await old.stop(release.signal);
    const report = await outputOf(takeover);
    expect(report).toContain('all that were acknowledged');
    if (!/^3\.[45]/.test(release.version)) expect(report).toContain("matches ZooKeeper's");
    await awaitWrites(site, names);

    const clients = await Promise.all(
      site.clients.split(',').map((server) => Client.connect(server)),
    );
    for (const client of clients) onTestFinished(() => client.close());
    await clients[0]!.setData('/signal', 'enough');
    await clients[0]!.create('/signal/enough');
    const pauses: Record<string, number> = {};
    for (const [at, name] of names.entries())
      pauses[name] = await expectAllKept(name, holders[at]!, clients);
    console.log(
      `${check}\n${report}\n${release.version} ${release.signal}, longest pause in ms: ${JSON.stringify(pauses)}`,
    );
    await outputOf(runStep(6, site));
    for (const node of nodes) expect(node.output).not.toMatch(/differs|fetching a new snapshot/);
    if (IS_TIMED) expect(Math.max(...Object.values(pauses))).toBeLessThan(PAUSE_MS_MAX);
  });
});
