import { randomUUID } from 'node:crypto';
import { ClientError, type Client } from '@bellwether/client';
import { afterAll, afterEach, beforeAll, vi } from 'vitest';
import { openApp, type App } from '../../src/app/app.ts';
import { createLogger } from '../../src/common/log/logger.ts';
import { startTestServer } from '../../src/testing.ts';
import { EmbeddedCluster, type Servers } from './embedded-cluster.ts';

/** Set by the project `embedded` of vitest.config.ts. */
const IS_EMBEDDED = process.env['TEST_APP_BACKEND'] === 'embedded';

/** Replicas of one application, which is new in each test. */
export interface Replicas {
  readonly server: Servers;
  /** What the replicas have logged. */
  readonly lines: readonly string[];
  join<Metadata = unknown>(name: string, metadata?: Metadata): Promise<App<Metadata>>;
}

/** Starts one server or embedded cluster for the file, and closes the replicas after each test. */
export function useReplicas(): Replicas {
  let server: Servers;
  let appName = randomUUID();
  const apps: Pick<App, 'client' | 'close'>[] = [];
  const lines: string[] = [];
  const sink = { write: (line: string) => void lines.push(line), nowMs: () => 0 };
  beforeAll(async () => {
    server = await (IS_EMBEDDED ? EmbeddedCluster.start() : startTestServer());
  });
  afterAll(() => server.stop());
  afterEach(async () => {
    await Promise.all(apps.splice(0).map((app) => app.close()));
    appName = randomUUID();
    lines.length = 0;
  });
  return {
    get server() {
      return server;
    },
    lines,
    async join<Metadata>(name: string, metadata?: Metadata) {
      const client = await server.connect({ sessionTimeoutMs: 5_000 });
      const replica = { id: randomUUID(), name };
      const close = (): Promise<void> => client.close();
      const { localTree } = server;
      const backend = {
        client,
        localTree,
        replica,
        problem: undefined,
        onError: undefined,
        close,
      };
      const log = createLogger({ level: 'info', format: 'text' }, 'app', sink);
      const app = await openApp<Metadata>(backend, { name: appName, metadata, log });
      apps.push(app);
      return app;
    },
  };
}

export function untilAborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    signal.addEventListener('abort', () => resolve());
  });
}

/** A promise that the test resolves. */
export function gate<T = void>(): { readonly opened: Promise<T>; open(value: T): void } {
  let open: (value: T) => void = () => undefined;
  const opened = new Promise<T>((resolve) => (open = resolve));
  return { opened, open };
}

/** Collects an application's background errors as `source: message`. */
export function errorsOf(app: App): readonly string[] {
  const errors: string[] = [];
  app.on('error', (error, source) => errors.push(`${source}: ${error.message}`));
  return errors;
}

/** Makes the first write whose data matches take effect, and then fail as if its reply was lost. */
export function loseReply(
  client: Client,
  matches: RegExp,
  onLost?: () => void,
  code: ClientError['code'] = 'connectionLoss',
): () => boolean {
  // Every operation goes through this protected method.
  const sender = client as unknown as { request(subject: { query: unknown }): Promise<unknown> };
  const request = sender.request.bind(client) as (...values: unknown[]) => Promise<unknown>;
  let isLost = false;
  vi.spyOn(sender, 'request').mockImplementation(async (subject, ...rest) => {
    const result = await request(subject, ...rest);
    const text = JSON.stringify(subject.query, (_, value: { type?: string; data: number[] }) =>
      value?.type === 'Buffer' ? Buffer.from(value.data).toString() : value,
    );
    if (isLost || !matches.test(text)) return result;
    isLost = true;
    onLost?.();
    throw new ClientError(code, { indeterminate: true });
  });
  return () => isLost;
}
