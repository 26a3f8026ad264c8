import { consensusProcess, isAlive, signalProcess } from '@bellwether/testbed';
import { describe, expect, it } from 'vitest';
import { poll } from './poll.ts';
import { SERVER, serverCommand } from './server-command.ts';
import { ServerProcess } from './server-process.ts';
import { sharedCluster } from './shared-cluster.ts';
import { SteadyWriter } from './steady-writer.ts';
import type { TestNode } from './test-node.ts';

const END_DEADLINE_MS = 15_000;
const EXIT_FATAL = 70;

/** The process that was started, with the clients and the tree, and the one that it has started. */
function processesOf({ pid: service }: TestNode): {
  readonly service: number;
  readonly consensus: number;
} {
  const consensus = consensusProcess(service ?? NaN);
  if (service === undefined || consensus === undefined) throw new Error('the node has one process');
  return { service, consensus };
}

async function untilGone(pid: number): Promise<void> {
  await poll(`process ${pid} has ended`, END_DEADLINE_MS, () =>
    Promise.resolve(!isAlive(pid) || undefined),
  );
}

async function untilEnded(node: TestNode): Promise<void> {
  await poll('the node has ended', END_DEADLINE_MS, () =>
    Promise.resolve(!node.isRunning || undefined),
  );
}

/** Why the leader was last lost, as a node saw it. It is recorded a moment after the election. */
async function causeOfLoss(node: TestNode): Promise<string | undefined> {
  const { failovers } = JSON.parse((await node.fourLetterWord('fovr'))!) as {
    readonly failovers: readonly { readonly cause: string }[];
  };
  return failovers.at(-1)?.cause;
}

const withCluster = sharedCluster();

describe.skipIf(SERVER !== 'bellwether' || process.platform !== 'linux')(
  'a node of two processes',
  { timeout: 120_000 },
  () => {
    it('transfers leadership when its service is killed, and restarts', () =>
      withCluster(async (cluster) => {
        const leader = await cluster.waitForLeader();
        const other = cluster.nodes.find((node) => node !== leader)!;
        const writer = await SteadyWriter.start(other, '/service-killed');
        const { service, consensus } = processesOf(leader);
        process.kill(service, 'SIGKILL');
        await untilGone(consensus);
        await untilEnded(leader);
        for (const node of cluster.nodes.filter((it) => it !== leader)) {
          await expect.poll(() => causeOfLoss(node)).toBe('crash');
        }
        await writer.stop();
        expect(writer.failure).toBeUndefined();
        leader.start();
        await cluster.waitUntilServing();
      }));

    it('is detected as down at once when both are killed together', () =>
      withCluster(async (cluster) => {
        const leader = await cluster.waitForLeader();
        const other = cluster.nodes.find((node) => node !== leader)!;
        const writer = await SteadyWriter.start(other, '/both-killed');
        await leader.kill();
        const next = await cluster.waitForLeader();
        await expect.poll(() => causeOfLoss(next)).toBe('connection closed');
        await writer.stop();
        expect(writer.failure).toBeUndefined();
        leader.start();
        await cluster.waitUntilServing();
      }));

    it('ends and says why when its consensus is killed, and starts again at once', () =>
      withCluster(async (cluster) => {
        const leader = await cluster.waitForLeader();
        process.kill(processesOf(leader).consensus, 'SIGKILL');
        await untilEnded(leader);
        expect(leader.exitCode).toBe(EXIT_FATAL);
        expect(leader.output).toMatch(/consensus process was killed by SIGKILL/);
        leader.start();
        await cluster.waitUntilServing();
      }));

    it('does not start without a consensus, and says why', () =>
      withCluster(async (cluster) => {
        const node = cluster.nodes[0]!;
        await node.stop();
        const lost = 'data:text/javascript,process.execPath=%22/nowhere/node%22';
        const next = new ServerProcess(serverCommand(node.configFile), {
          NODE_OPTIONS: `--import ${lost}`,
        });
        await next.waitForEnd();
        expect(next.exitCode).toBe(1);
        expect(next.output).toMatch(
          /cannot start: .*consensus process could not be started: .*ENOENT/,
        );
        node.start();
        await cluster.waitUntilServing();
      }));

    it('waits for its old process when it is restarted before that has exited', () =>
      withCluster(async (cluster) => {
        const leader = await cluster.waitForLeader();
        const { service, consensus } = processesOf(leader);
        process.kill(consensus, 'SIGSTOP');
        process.kill(service, 'SIGKILL');
        const next = new ServerProcess(serverCommand(leader.configFile));
        await next.waitForOutput(/waiting for the previous process to exit/);
        signalProcess(consensus, 'SIGCONT');
        await next.waitForOutput(/listening for clients/);
        expect(isAlive(consensus)).toBe(false);
        await next.end('SIGTERM');
        expect(next.exitCode).toBe(0);
      }));

    it('ends with its service, although its disk never answers', () =>
      withCluster(async (cluster) => {
        const { faults } = cluster.deployment;
        const leader = await cluster.waitForLeader();
        const { service, consensus } = processesOf(leader);
        faults.begin(leader.id, 'diskStuck');
        process.kill(service, 'SIGKILL');
        await untilGone(consensus);
        await untilEnded(leader);
        faults.end(leader.id, 'diskStuck');
      }));

    it('leaves no consensus behind when it was frozen before its service was killed', () =>
      withCluster(async (cluster) => {
        const leader = await cluster.waitForLeader();
        const { service, consensus } = processesOf(leader);
        process.kill(consensus, 'SIGSTOP');
        process.kill(service, 'SIGKILL');
        signalProcess(consensus, 'SIGCONT');
        await untilGone(consensus);
        await untilEnded(leader);
        leader.start();
        await cluster.waitUntilServing();
      }));

    it('treats a signal to the process group as one signal to the node', () =>
      withCluster(async (cluster) => {
        const leader = await cluster.waitForLeader();
        const { service, consensus } = processesOf(leader);
        for (const pid of [consensus, service]) process.kill(pid, 'SIGINT');
        await untilEnded(leader);
        expect(leader.exitCode).toBe(0);
        await untilGone(consensus);
        leader.start();
        await cluster.waitUntilServing();
      }));
  },
);
