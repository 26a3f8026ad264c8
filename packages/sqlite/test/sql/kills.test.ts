import {
  findFreePorts,
  type Operation,
  PlainSqlite,
  RandomSql,
  summaryOf,
} from '@bellwether/testbed';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { ResultSet } from '../../src/types.ts';
import { ReplicaProcess } from './replica-parent.ts';
import { temporaryFile } from './replica.ts';

const KILLS = Number(process.env['BELLWETHER_KILLS'] ?? 2);
const [SEED] = (await fc.sample(fc.noBias(fc.nat()), { numRuns: 1 })) as [number];

/** A replica that has been down needs a peer's snapshot. */
const retention = { snapshotAfterBytes: 4096, entriesKept: 0, segmentBytes: 8192 };

const TITLE = `three replicas agree with plain SQLite through ${KILLS} kills (seed ${SEED})`;

it(TITLE, { timeout: 30_000 + KILLS * 10_000 }, async () => {
  const random = new RandomSql(SEED);
  const plain = new PlainSqlite(temporaryFile());
  const ports = await findFreePorts(3);
  const peers = ports.map((port, at) => ({ id: at + 1, host: '127.0.0.1', port }));
  const replicas = peers.map(({ id }) => {
    const options = { id, peers, retention, dataDir: `${temporaryFile()}.data` };
    return new ReplicaProcess(options);
  });

  /** The writes of one replica are applied in the order of their calls. */
  async function perform(replica: ReplicaProcess, operations: Operation[]): Promise<void> {
    const calls = operations.map(({ kind, statements }) => replica.call(kind, statements));
    for (const [at, outcome] of (await Promise.all(calls)).entries()) {
      const label = operations[at]!.statements.map(({ sql }) => sql).join('; ');
      expect(summaryOf(outcome), label).toEqual(plain.perform(operations[at]!));
    }
  }

  async function load(live: ReplicaProcess[], bursts: number): Promise<void> {
    for (let burst = 0; burst < bursts; burst++) {
      const operations = Array.from({ length: 10 }, () => random.operation());
      await perform(live[random.below(live.length)]!, operations);
    }
  }

  async function compareContents(): Promise<void> {
    for (const sql of [...plain.contentQueries(), 'PRAGMA integrity_check']) {
      const results = await Promise.all(replicas.map((it) => it.value<ResultSet>('query', sql)));
      for (const { rows } of results) expect(rows, sql).toEqual(plain.rows(sql));
    }
  }

  await Promise.all(replicas.map((replica) => replica.start()));
  await perform(replicas[0]!, [random.setup()]);
  for (let kill = 0; kill < KILLS; kill++) {
    await load(replicas, 3);
    const leader = await replicas[0]!.value<number>('leader');
    const victim = replicas[kill % 2 === 0 && leader ? leader - 1 : random.below(3)]!;
    const others = replicas.filter((replica) => replica !== victim);
    await Promise.all([load(others, 15), victim.kill()]);
    if (kill % 3 === 2) {
      await Promise.all(others.map((replica) => replica.kill()));
      await Promise.all(replicas.map((replica) => replica.start()));
    } else {
      await Promise.all([load(others, 5), victim.start()]);
    }
    await compareContents();
  }
  expect(replicas.flatMap(({ divergences }) => divergences)).toEqual([]);
  const events = replicas.flatMap((replica) => replica.events);
  expect(events).toContainEqual(expect.stringContaining('receiving snapshot'));
  plain.close();
});
