import { existsSync, readFileSync } from 'node:fs';
import { findFreePorts, titled, WallClocks, whyNoWallClocks } from '@bellwether/testbed';
import { expect, it, onTestFinished } from 'vitest';
import type { ResultSet } from '../../src/index.ts';
import { execFile, fileIn, temporaryDirectory } from '../node/support.ts';
import { ReplicaProcess } from '../sql/replica-parent.ts';

async function layOut(count: number, more: object = {}) {
  const ports = await findFreePorts(count);
  const peers = ports.map((port, at) => ({ id: at + 1, host: '127.0.0.1', port }));
  return peers.map(({ id }) => {
    const options = { id, peers, dataDir: temporaryDirectory(), ...more };
    return Object.assign(new ReplicaProcess(options), { dataDir: options.dataDir });
  });
}

const noClocks = whyNoWallClocks();

it.skipIf(noClocks)(
  titled('writes and queries use the clock of the majority', noClocks),
  async () => {
    const clocks = new WallClocks(temporaryDirectory());
    const replicas = await layOut(3);
    await Promise.all(replicas.map((it, at) => it.start(clocks.environmentOf(at))));
    onTestFinished(() => replicas.forEach(({ pid }) => WallClocks.cleanUpAfter(pid)));
    const sql = 'SELECT unixepoch()';
    const hoursAhead = async (replica: ReplicaProcess): Promise<number[]> => {
      const results = [
        await replica.value<ResultSet>('query', sql),
        ...(await replica.value<ResultSet[]>('statement', [{ sql }])),
        ...(await replica.value<ResultSet[]>('caught', [{ sql }])),
      ];
      return results.map(({ rows }) =>
        Math.round((Number(rows[0]![0]) - Date.now() / 1000) / 3600),
      );
    };
    const all = async () => new Set((await Promise.all(replicas.map(hoursAhead))).flat());
    await all();
    for (const hours of [
      [1, 1, 5],
      [0, -1, -1],
    ]) {
      for (const [at, ahead] of hours.entries()) clocks.set(at, ahead * 3600);
      await expect.poll(all, { timeout: 30_000 }).toEqual(new Set([hours[1]]));
    }
    // With one good clock and one wrong one, a restarted replica continues with its peer's time.
    await Promise.all([replicas[1]!.kill(), replicas[2]!.kill()]);
    WallClocks.cleanUpAfter(replicas[1]!.pid);
    const environment = clocks.environmentOf(1);
    clocks.set(1, -3600);
    await replicas[1]!.start(environment);
    await expect.poll(() => hoursAhead(replicas[1]!)).toEqual([-1, -1, -1]);
  },
);

const childrenFile = (pid: number): string => `/proc/${pid}/task/${pid}/children`;

it.runIf(existsSync(childrenFile(process.pid)))(
  'a committed write outlives its process, which does not outlive the replica',
  async () => {
    const replica = (await layOut(1, { statementTimeoutMs: Infinity }))[0]!;
    await replica.start();
    await replica.value('statement', [{ sql: 'CREATE TABLE sums (n)' }]);
    const sql = `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 1e15)
      INSERT INTO sums SELECT count(*) FROM n`;
    void replica.call('statement', [{ sql }]);
    const child = (): number => Number(readFileSync(childrenFile(replica.pid), 'utf8'));
    const isLocked = (): boolean => {
      try {
        execFile(fileIn(replica.dataDir), 'PRAGMA busy_timeout = 100; BEGIN IMMEDIATE');
        return false;
      } catch {
        return true;
      }
    };
    await expect.poll(() => child() > 0 && isLocked()).toBe(true);
    process.kill(child(), 'SIGKILL');
    await expect.poll(() => replica.events.join()).toMatch(/is tried again, because .*SIGKILL/);
    await expect.poll(() => child() > 0 && isLocked()).toBe(true);
    await replica.kill();
    await expect.poll(isLocked).toBe(false);
  },
);
