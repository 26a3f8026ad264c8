import { randomUUID } from 'node:crypto';
import type { Client } from '@bellwether/client';
import { afterAll, afterEach, beforeAll, vi } from 'vitest';
import type { App } from '../../src/app/app.ts';
import { joinCluster } from '../../src/index.ts';
import { TestCluster } from '../interop/cluster-fixture.ts';
import { SERVER } from '../interop/server-command.ts';
import { gate, type Replicas, useReplicas } from './replicas.ts';

/** Tests that inject faults need the test server. */
export const IS_ZOOKEEPER = SERVER === 'zookeeper';

/** Like `useReplicas`. With INTEROP_SERVER=zookeeper the replicas use three Apache servers. */
export function useDataReplicas(): Replicas {
  if (!IS_ZOOKEEPER) return useReplicas();
  let cluster: TestCluster;
  let name = randomUUID();
  const apps: Pick<App, 'close'>[] = [];
  const lines: string[] = [];
  const keep = (line: string): void => void lines.push(line);
  const log = { info: keep, warn: keep, error: keep };
  beforeAll(async () => void (cluster = await TestCluster.start()), 120_000);
  afterAll(() => cluster.destroy());
  afterEach(async () => {
    await Promise.all(apps.splice(0).map((app) => app.close()));
    name = randomUUID();
    lines.length = 0;
  });
  return {
    lines,
    get server(): never {
      throw new Error('this test needs the test server');
    },
    async join<Metadata>(replicaName: string) {
      const servers = cluster.nodes[apps.length % cluster.nodes.length]!.address;
      const options = { servers, name, replicaName, log, closeOnSignals: false };
      const app = await joinCluster<Metadata>(options);
      apps.push(app);
      return app;
    },
  };
}

interface Sender {
  request(
    subject: { operation: { name: string }; path?: string },
    ...rest: unknown[]
  ): Promise<unknown>;
}

/** Passes each request of a client through `around`, which receives the operation's name. */
function intercept(
  client: Client,
  around: (name: string, send: () => Promise<unknown>, path?: string) => Promise<unknown>,
): void {
  // Every operation goes through this protected method.
  const sender = client as unknown as Sender;
  const request = sender.request.bind(client);
  vi.spyOn(sender, 'request').mockImplementation((subject, ...rest) =>
    around(subject.operation.name, () => request(subject, ...rest), subject.path),
  );
}

/** A replica probes its session and sweeps old windows at times that no test controls. */
const BACKGROUND = /^exists \/apps\/[^/]+$|^getChildren .*\/rate-limits$/;

/** Records the names of a client's foreground requests, and `reply` for each reply. */
export function traceRequests(client: Client): string[] {
  const trace: string[] = [];
  intercept(client, (name, send, path) => {
    if (BACKGROUND.test(`${name} ${path}`)) return send();
    trace.push(name);
    return send().finally(() => trace.push('reply'));
  });
  return trace;
}

/** Holds back a client's next transaction. `held` resolves when it would have been sent. */
export function holdNextTransaction(client: Client): { held: Promise<void>; release(): void } {
  const [held, released] = [gate(), gate()];
  const multi = client.multi.bind(client);
  vi.spyOn(client, 'multi').mockImplementationOnce(() => {
    const transaction = multi();
    const commit = transaction.commit.bind(transaction);
    transaction.commit = async () => {
      held.open();
      await released.opened;
      return commit();
    };
    return transaction;
  });
  return { held: held.opened, release: () => released.open() };
}

export function times<Result>(
  count: number,
  make: (i: number) => Promise<Result>,
): Promise<Result[]> {
  return Promise.all(Array.from({ length: count }, (_, i) => make(i)));
}

export function ascending(numbers: readonly number[]): number[] {
  return numbers.toSorted((one, other) => one - other);
}

/** The numbers from 1 to `count`. */
export function upTo(count: number): number[] {
  return Array.from({ length: count }, (_, i) => i + 1);
}
