import { findFreePorts } from '@bellwether/testbed';
import { expect, it, onTestFinished } from 'vitest';
import { createLogger } from '../../src/common/log/logger.ts';
import { completeConfig } from '../../src/config/complete-config.ts';
import type { MemberConfig } from '../../src/node/node-config.ts';
import { startNode } from '../../src/node/start-node.ts';
import { zookeeperProtocol } from '../../src/zookeeper/zookeeper-protocol.ts';
import { scratchDirectory } from '../support/scratch.ts';

const host = '127.0.0.1';
const SLOW = { timeout: 30_000 };

it('warns at the start of edits that change no members', { timeout: 90_000 }, async () => {
  const all = (await findFreePorts(3)).map((port, at): MemberConfig => {
    return { id: at + 1, role: 'voter', host, port, clientPort: undefined };
  });
  const [one, two] = all as [MemberConfig, MemberConfig];
  const directories = all.map(() => scratchDirectory());
  const warnings: string[] = [];
  const write = (line: string): void => {
    if (line.includes('changes no members')) warnings.push(line);
  };
  const start = async ({ id, port }: MemberConfig, members: readonly MemberConfig[]) => {
    const config = completeConfig({
      nodeId: id,
      dataDir: directories[id - 1]!,
      members,
      client: { address: host, port: 0 },
      peerListen: { address: host, port },
      log: { level: 'error' },
    });
    const log = createLogger({ level: 'warn', format: 'text' }, 'server', {
      write,
      nowMs: () => 0,
    });
    const protocol = zookeeperProtocol(config, log, () =>
      Promise.reject(new Error('no dashboard')),
    );
    const onFatal = (error: Error): void => expect.unreachable(error.message);
    const node = await startNode({ config, protocol, log, consensusAs: 'thread', onFatal });
    let stopped: Promise<void> | undefined;
    const stop = (): Promise<void> => (stopped ??= node.stop());
    onTestFinished(stop);
    return { stop, serves: () => expect.poll(() => node.defaultGroup.mode, SLOW).toBeDefined() };
  };
  const nodes = await Promise.all(all.map((member) => start(member, all)));
  for (const node of nodes) await node.serves();

  await nodes[0]!.stop();
  expect(warnings).toEqual([]);
  const edited = await start(one, [one, { ...two, role: 'learner' }]);
  const unlisted = expect.stringMatching(/node 3 is a voter, .* not list it.*members remove 3/);
  await expect
    .poll(() => warnings, SLOW)
    .toEqual([expect.stringMatching(/node 2 is a voter, .* lists it as a learner/), unlisted]);

  // Without a majority too.
  await Promise.all([edited, ...nodes].map((node) => node.stop()));
  warnings.length = 0;
  await start(one, [one, two]);
  await expect.poll(() => warnings, SLOW).toEqual([unlisted]);
});
