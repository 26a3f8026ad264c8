import { randomUUID } from 'node:crypto';
import type { FormationEnvironment } from '@bellwether/cluster/internal';
import { findFreePortBlock } from '@bellwether/testbed';
import type { TestContext } from 'vitest';
import { type App, openApp } from '../../../src/app/app.ts';
import { EmbeddedBackend } from '../../../src/app/embedded/embedded-backend.ts';
import { REAL_PLATFORM } from '../../../src/app/embedded/platform.ts';
import { loggerFor } from '../../../src/app/log.ts';
import { type JoinOptions, settingsOf } from '../../../src/app/options.ts';

const NODE_IDS = 64;

export interface LinkedReplica {
  readonly app: App;
  readonly backend: EmbeddedBackend;
  /** The messages of its background errors. */
  readonly errors: readonly string[];
  kill(): Promise<void>;
}

/**
 * Listed hosts in this process, numbered from 0. Unlike with `startTestApp`, their replicas need no
 * disks and no common cluster, and a partition leaves them their witness.
 */
export async function linkedHosts(count: number, { onTestFinished }: TestContext) {
  const firstPort = await findFreePortBlock(2 * count);
  const discovery = Array.from({ length: count }, (_, host) => `localhost:${firstPort + 2 * host}`);
  // A node's id, modulo `count`, is its host.
  const partitionTable = new Int32Array(new SharedArrayBuffer(4 * NODE_IDS));
  let nodes = 0;
  const adapt = (real: FormationEnvironment, host: number): FormationEnvironment => ({
    ...real,
    newNodeId: () => count * (nodes += 1) + host,
    probe(address, request, onDone) {
      const isLinked = partitionTable[(address.port - firstPort) / 2] === partitionTable[host];
      if (isLinked) real.probe(address, request, onDone);
      else setImmediate(() => onDone('silent'));
    },
  });
  async function start(
    host: number,
    options: JoinOptions = {},
    saveState = REAL_PLATFORM.saveState,
  ): Promise<LinkedReplica> {
    const place = { discovery, port: firstPort + 2 * host, secret: 'a secret that is long enough' };
    const settings = settingsOf({ ...place, ...options }, {});
    const log = loggerFor(options.log ?? false);
    const replica = { id: randomUUID(), name: `host-${host}` };
    const backend = await EmbeddedBackend.start(settings, replica, log, {
      ...REAL_PLATFORM,
      saveState,
      createNode: (it) => REAL_PLATFORM.createNode({ ...it, adapt: (real) => adapt(real, host) }),
      createConsensus: (it, onEvent) =>
        REAL_PLATFORM.createConsensus({ ...it, partitionTable }, onEvent),
    });
    const app = await openApp(backend, { ...settings, log });
    const errors: string[] = [];
    app.on('error', ({ message }) => errors.push(message));
    const kill = async (): Promise<void> => {
      await backend.halt(new Error('killed'));
      await app.client.close();
      void app.close();
    };
    onTestFinished(kill);
    return { app, backend, errors, kill };
  }
  return {
    start,
    cutOff(host: number): void {
      for (let id = host; id < NODE_IDS; id += count) partitionTable[id] = 1;
    },
    heal: (): void => void partitionTable.fill(0),
  };
}
