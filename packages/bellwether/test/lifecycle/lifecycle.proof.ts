/*
 * One cluster through its whole life in the production-like environment, operated with the commands
 * of the docs while three client libraries write and hold locks. LIFECYCLE=short makes every step
 * once, with few writes between steps.
 */
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { installCommit, installPackage, PRODUCTION, whyNoNetworks } from '@bellwether/testbed';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { StopVerdict } from '../../src/remote/cluster-check/stop-verdict.ts';
import { poll } from '../interop/poll.ts';
import { java, kazoo } from '../interop/requirements.ts';
import { GROUP, PORTS, SERVICE, Site } from './site.ts';
import { lostWrites, overlappingHolds, type Undone } from './verdicts.ts';
import { Workers } from './workers.ts';

const RELEASE = process.env['EARLIER'] || 'c41341e8';
const IS_SHORT = process.env['LIFECYCLE'] === 'short';
const YEARS = IS_SHORT ? [1] : [1, 2, 3];
/** By each worker, after each step. */
const WRITES = IS_SHORT ? 2 : 50;
const DEADLINE_MS = 120_000;
const WAIT = `--wait=${DEADLINE_MS}`;
const FOUNDERS = [1, 2, 3];

let site: Site;
let workers: Workers;
const undone: Undone[] = [];

async function bellwether(...args: readonly string[]): Promise<string> {
  const server = args.some((arg) => arg.startsWith('--server')) ? [] : [`--server=${SERVICE}`];
  const { code, output } = await site.run(...args, ...server);
  expect(code, `bellwether ${args.join(' ')}\n${output}`).toBe(0);
  return output;
}

/** Repeats a command that only reports until it succeeds with the wanted output. */
async function untilReported(wanted: RegExp, ...args: readonly string[]): Promise<string> {
  let last = '';
  const ask = async (): Promise<string | undefined> => {
    site.assertRunning();
    const { code, output } = await site.run(...args);
    last = output;
    return code === 0 && wanted.test(output) ? output : undefined;
  };
  return poll(`bellwether ${args.join(' ')}`, DEADLINE_MS, ask).catch((error: Error) => {
    throw new Error(`${error.message}\n${last}`);
  });
}

/** All running nodes vote and serve, in both groups. */
async function untilHealthy(): Promise<void> {
  const ids = site.runningIds;
  const voters = new RegExp(`\\b${ids.length} of ${ids.length} voters`);
  for (const port of PORTS.groups) {
    await untilReported(voters, 'health', `--server=${site.addressOf(ids[0]!, port)}`);
  }
}

async function untilGroupIsOn(ids: readonly number[]): Promise<void> {
  const row = new RegExp(`^${GROUP} +serving +\\d +${ids.join(',')} `, 'm');
  await untilReported(row, 'groups', 'list', `--server=${site.addressOf(1)}`);
}

async function untilLogged(id: number, event: string): Promise<void> {
  await expect.poll(() => site.outputOf(id), { timeout: DEADLINE_MS }).toContain(`event=${event}`);
}

async function untilWorkersWrite(): Promise<void> {
  const before = workers.journals();
  await expect
    .poll(
      () => {
        site.assertRunning();
        const idle = workers
          .journals()
          .filter((it, at) => it.writes.length < before[at]!.writes.length + WRITES);
        return idle.map(({ kind, port }) => `${kind} at port ${port}`);
      },
      { timeout: DEADLINE_MS, message: 'workers that do not write' },
    )
    .toEqual([]);
}

/**
 * Waits for each worker to write, then checks that every node has every acknowledged write and that
 * no holds overlap.
 */
async function expectUnharmed(): Promise<void> {
  await untilWorkersWrite();
  const journals = workers.journals();
  for (const port of PORTS.groups) {
    expect(overlappingHolds(journals, port), `holds at port ${port}`).toEqual([]);
    for (const id of site.runningIds) {
      const lost = lostWrites(journals, port, await writesOn(id, port), undone);
      expect(lost, `lost at ${site.addressOf(id, port)}`).toEqual([]);
    }
  }
  for (const { kind, port, expiries } of journals) {
    const restores = undone.filter((it) => it.port === port).length;
    expect(expiries, `sessions of ${kind} at port ${port} that ended`).toBe(restores);
  }
}

async function writesOn(id: number, port: number): Promise<ReadonlySet<string>> {
  const client = await site.connect(port, id);
  try {
    await client.sync();
    return new Set((await client.getChildren('/writes')).children);
  } finally {
    await client.close();
  }
}

async function leaderAt(port: number): Promise<number> {
  const server = `--server=${site.addressOf(1, port)}`;
  return Number(
    /node (\d) is the leader/.exec(
      await untilReported(/node \d is the leader/, 'health', server),
    )![1],
  );
}

async function serialShownBy(id: number): Promise<string | undefined> {
  const { deployment, tls } = site;
  const place = { host: deployment.addressOf(id), servername: deployment.hostOf(id) };
  const socket = connect({ ...place, port: PORTS.groups[0], ...tls });
  await once(socket, 'secureConnect');
  const serial = socket.getPeerX509Certificate()?.serialNumber;
  socket.destroy();
  return serial;
}

const missing = whyNoNetworks() ?? java.missing ?? kazoo.missing;
const title = `the life of a cluster${missing === undefined ? '' : ` (skipped: ${missing})`}`;

describe.skipIf(missing !== undefined)(title, () => {
  let release: ReturnType<typeof installCommit>;
  beforeAll(async () => {
    installPackage();
    release = installCommit(RELEASE);
    site = await Site.create();
    workers = new Workers(site);
  });
  beforeEach(({ onTestFailed }) => onTestFailed(() => console.error(site.logs())));
  afterAll(async () => {
    await workers.stop();
    await site.destroy();
  });

  it(`bootstraps by discovery on ${RELEASE}`, async () => {
    expect(site.deployment.environment).toEqual(PRODUCTION);
    site.publish(FOUNDERS);
    // That release needs the lowest node first.
    site.start(1, release);
    await untilLogged(1, 'listening');
    for (const id of [2, 3]) site.start(id, release);
    await untilHealthy();
    await workers.start();
    await expectUnharmed();
  });

  it('is upgraded node by node', async () => {
    const verdict = await bellwether('upgrade-check', '--node=1', WAIT, '--json');
    for (const id of (JSON.parse(verdict) as StopVerdict).order) {
      await bellwether('upgrade-check', `--node=${id}`, WAIT);
      expect(await site.stop(id)).toBe(0);
      site.start(id);
      await untilHealthy();
      await expectUnharmed();
    }
    for (const id of FOUNDERS) await untilLogged(id, 'identityStored');
  });

  describe.each(YEARS)('in year %d', () => {
    it('gets new certificates', async () => {
      for (const id of FOUNDERS) {
        const renewed = site.certificates.renew(id, [site.deployment.hostOf(id)]);
        const { serialNumber } = new X509Certificate(renewed);
        await expect.poll(() => serialShownBy(id), { timeout: DEADLINE_MS }).toBe(serialNumber);
      }
      await expectUnharmed();
    });

    it.each(PORTS.groups)('loses the leader of the group at port %d', async (port) => {
      const leader = await leaderAt(port);
      await site.node(leader).kill();
      await expectUnharmed();
      site.start(leader);
      await untilHealthy();
    });

    it('restarts all nodes, each from a snapshot and the log after it', async () => {
      const hasSnapshot = (id: number): boolean =>
        readdirSync(site.dataOf(id)).some((name) => /^snapshot-.*\.state$/.test(name));
      await expect.poll(() => FOUNDERS.every(hasSnapshot), { timeout: DEADLINE_MS }).toBe(true);
      await site.killAll();
      for (const id of FOUNDERS) site.start(id);
      await untilHealthy();
      await expectUnharmed();
    });

    it('grows to five members', async () => {
      site.publish([1, 2, 3, 4, 5]);
      for (const id of [4, 5]) site.start(id);
      await bellwether('members', 'sync', SERVICE, WAIT);
      await untilGroupIsOn(site.runningIds);
      await untilHealthy();
      await expectUnharmed();
    });

    it('shrinks to three members', async () => {
      site.publish(FOUNDERS);
      await bellwether('members', 'sync', SERVICE, WAIT);
      await untilGroupIsOn(FOUNDERS);
      for (const id of [4, 5]) {
        expect(await site.stop(id)).toBe(0);
        site.wipe(id);
      }
      await untilHealthy();
      await expectUnharmed();
    });

    it.each(PORTS.groups)('backs up and restores the group at port %d', async (port) => {
      const file = join(site.directory, `${port}.snapshot`);
      const server = `--server=${site.addressOf(2, port)}`;
      const fromNs = process.hrtime.bigint();
      await bellwether('backup', file, server);
      await expectUnharmed();
      const newest = workers
        .journals()
        .filter((it) => it.port === port)
        .map((it) => it.writes.at(-1)!.name);
      await bellwether('restore', file, '--yes', server);
      undone.push({ port, fromNs, toNs: process.hrtime.bigint() });
      await expectUnharmed();
      const present = await writesOn(1, port);
      expect(
        newest.filter((name) => present.has(name)),
        'written after the backup',
      ).toEqual([]);
    });
  });

  it('refills a wiped disk automatically', async () => {
    await site.node(2).kill();
    site.wipe(2);
    site.start(2);
    await untilLogged(2, 'repairDone');
    await untilHealthy();
    await expectUnharmed();
  });

  it('repairs a flipped bit in its log and in its journal automatically', async () => {
    expect(await site.stop(3)).toBe(0);
    site.flipBit(3, '.');
    site.flipBit(3, 'groups');
    site.start(3);
    await untilLogged(3, 'repairDone');
    await untilHealthy();
    await expectUnharmed();
    expect(readdirSync(join(site.dataOf(3), 'damaged'))).not.toEqual([]);
  });

  it("continues while the leader's disk is full, which resumes when there is space", async () => {
    const leader = await leaderAt(PORTS.groups[0]);
    const disk = site.disks.get(leader)!;
    // The node frees space whenever it removes an old segment or snapshot.
    const fillAndRead = (): string => {
      disk.fill();
      return site.outputOf(leader);
    };
    await expect.poll(fillAndRead, { timeout: DEADLINE_MS }).toContain('event=diskFull');
    await untilWorkersWrite();
    disk.empty();
    await untilLogged(leader, 'diskHasSpace');
    await untilHealthy();
    await expectUnharmed();
  });

  it('is recovered from the one node that survives, and refuses an old member', async () => {
    const fromNs = process.hrtime.bigint();
    // Node 1 has every write that was acknowledged before this.
    for (const port of PORTS.groups) await writesOn(1, port);
    await site.killAll();
    for (const port of PORTS.groups) undone.push({ port, fromNs, toNs: process.hrtime.bigint() });
    site.wipe(2);
    const args = ['recover', site.dataOf(1), '--in-place', '--to', site.dataOf(2), '--yes'];
    const { code, output } = await site.runOffline(...args);
    expect(code, output).toBe(0);
    expect(output).toMatch(new RegExp(`^${GROUP} .* 1 of 3 +SOME MAY BE LOST`, 'm'));
    for (const id of FOUNDERS) site.start(id);
    await untilLogged(3, 'historyConflict');
    await site.node(3).kill();
    await untilWorkersWrite();
    site.wipe(3);
    site.start(3);
    await untilHealthy();
    await expectUnharmed();
  });

  it('has every write after a last rolling restart', async () => {
    for (const id of FOUNDERS) {
      await bellwether('prepare-stop', `--server=${site.addressOf(id)}`, WAIT);
      expect(await site.stop(id)).toBe(0);
      site.start(id);
      await untilHealthy();
    }
    await expectUnharmed();
    const counts = workers.journals().map((it) => `${it.kind} at ${it.port}: ${it.writes.length}`);
    process.stdout.write(`acknowledged writes under the lock: ${counts.join(', ')}\n`);
  });
});
