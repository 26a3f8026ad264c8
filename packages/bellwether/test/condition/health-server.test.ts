import type { PeerStatus } from '@bellwether/cluster';
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { HEALTH_LIMITS, NODE_LIMITS } from '../../src/node/limits.ts';
import { NodeCondition } from '../../src/node/probes/node-condition.ts';
import { type Heartbeat, probeListener } from '../../src/node/probes/probe-routes.ts';
import { TestServer } from '../server/support/test-server.ts';

let node: TestServer;
let condition: NodeCondition;
let url: string;

beforeEach(async () => {
  node = await TestServer.startLeaderless();
  condition = new NodeCondition();
  condition.observe(node.replica);
  const health = probeListener(
    { address: '127.0.0.1', port: 0 },
    { nodeId: 1, members: [] },
    condition,
    node.log,
  );
  const { port } = await health.listen();
  url = `http://127.0.0.1:${port}`;
  onTestFinished(async () => {
    condition.onStopping();
    await health.close();
    await node.stop();
  });
});

/** The status of each probe, and the body of /ready. */
async function checks(): Promise<string> {
  const paths = ['/live', '/ready', '/leader', '/follower'];
  const answers = await Promise.all(paths.map((path) => fetch(url + path)));
  return `${answers.map(({ status }) => status).join(' ')} ${(await answers[1]!.text()).trim()}`;
}

async function heartbeat(): Promise<Heartbeat> {
  const response = await fetch(`${url}/heartbeat`);
  expect(response.status).toBe(200);
  return (await response.json()) as Heartbeat;
}

/** Node 2 leads, with this commit index. */
function leaderAt(commit: number): PeerStatus {
  const { vitals } = node.consensus.status;
  return {
    nodeId: 2,
    address: 'b:1',
    connected: true,
    vitals: { vitals: { ...vitals, commit }, ageMs: 7.4 },
  };
}

it('is alive and not ready while it starts, and ready once it leads', async () => {
  expect(await checks()).toBe('200 503 503 503 no: the node is starting');
  expect(await heartbeat()).toMatchObject({ phase: 'starting', live: true, role: null, peers: [] });
  condition.onStarted();
  expect(await checks()).toBe('200 503 503 503 no: the node has no leader');
  node.consensus.lead();
  expect(await checks()).toBe('200 200 200 503 yes: the node is the leader');
  expect(await heartbeat()).toMatchObject({ role: 'leader', leader: 1, term: 1, ready: true });
  condition.onStopping();
  expect(await checks()).toBe('200 503 503 503 no: the node is stopping');
});

it('is ready as a follower once it has what the leader had committed', async () => {
  condition.onStarted();
  node.consensus.follow(2);
  expect(await checks()).toBe('200 503 503 503 no: the node is catching up with the leader');
  node.consensus.peers = [leaderAt(5)];
  expect(await checks()).toBe('200 503 503 503 no: the node is catching up with the leader');
  node.consensus.peers = [leaderAt(0)];
  expect(await checks()).toBe('200 200 503 200 yes: the node is a follower');
  // Entries in flight do not make a node unready.
  node.consensus.peers = [leaderAt(5)];
  expect(await checks()).toBe('200 200 503 200 yes: the node is a follower');
  const peers = [{ node: 2, connected: true, silentMs: 7 }];
  expect(await heartbeat()).toMatchObject({ role: 'follower', leader: 2, peers });
});

it('stays ready for the duration of a failover, and no longer', async () => {
  condition.onStarted();
  node.consensus.lead();
  expect(await checks()).toBe('200 200 200 503 yes: the node is the leader');
  node.consensus.follow(0);
  node.nowMs += NODE_LIMITS.isolatedAfterMs - 1;
  expect(await checks()).toBe('200 200 503 503 yes: a failover is in progress');
  node.nowMs += 1;
  expect(await checks()).toBe('200 503 503 503 no: the node has no leader');
  expect(await heartbeat()).toMatchObject({ phase: 'leaderless', leader: null, live: true });
});

it('is alive and not ready while a snapshot is restored', async () => {
  condition.onStarted();
  node.consensus.lead();
  const chunks = [...{ [Symbol.iterator]: () => node.server.coordinator.snapshot() }];
  node.replica.onRestoreBegin();
  expect(await checks()).toBe('200 503 503 503 no: the node is restoring a snapshot');
  for (const chunk of chunks) node.replica.onRestoreChunk(chunk);
  node.replica.onRestoreEnd(node.consensus.appliedIndex);
  expect(await checks()).toBe('200 200 200 503 yes: the node is the leader');
});

it('is not ready while its consensus is silent, and not alive after a long silence', async () => {
  condition.onStarted();
  node.consensus.lead();
  const { status } = node.consensus;
  const reported = vi.spyOn(node.replica, 'status', 'get');
  const reason = "no: the node's consensus is not responding";
  reported.mockReturnValue({ ...status, consensusSilentMs: HEALTH_LIMITS.silentMsMax - 1 });
  expect(await checks()).toBe(`200 503 503 503 ${reason}`);
  reported.mockReturnValue({ ...status, consensusSilentMs: HEALTH_LIMITS.silentMsMax });
  expect(await checks()).toBe(`503 503 503 503 ${reason}`);
  expect(await (await fetch(`${url}/live`)).text()).toBe(`${reason}\n`);
});

it('accepts the methods that load balancers use, and lists its paths', async () => {
  condition.onStarted();
  node.consensus.lead();
  for (const method of ['GET', 'HEAD', 'OPTIONS']) {
    expect((await fetch(`${url}/ready?from=haproxy`, { method })).status).toBe(200);
  }
  expect((await fetch(`${url}/ready`, { method: 'POST', body: 'x' })).status).toBe(405);
  const unknown = await fetch(`${url}/health`);
  expect(unknown.status).toBe(404);
  expect(await unknown.text()).toBe(
    'not found: the paths are /heartbeat /live /ready /leader /follower\n',
  );
});
