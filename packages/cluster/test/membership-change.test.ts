import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { findFreePorts } from '@bellwether/testbed';
import type { NodeId } from '@bellwether/raft';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { ClusterOptions, RestoreSink, StateMachine } from '@bellwether/cluster';
import { Cluster } from '@bellwether/cluster';
import { Signal, temporaryDirectory } from './support.ts';

/** Counts the commands that it applies. */
class Counter implements StateMachine<Uint8Array, Uint8Array> {
  count = 0;
  readonly #onChange: () => void;

  constructor(onChange: () => void) {
    this.#onChange = onChange;
  }

  apply(): Uint8Array {
    this.count += 1;
    this.#onChange();
    return Uint8Array.of(this.count);
  }

  snapshot(): Iterable<Uint8Array> {
    return [Uint8Array.of(this.count)];
  }

  restore(): RestoreSink {
    return {
      write: ([count]) => (this.count = count ?? 0),
      end: this.#onChange,
    };
  }
}

interface Node {
  readonly id: NodeId;
  readonly cluster: Cluster<Uint8Array, Uint8Array>;
  readonly counter: Counter;
}

/** `founders` nodes, from ID `first` on, bootstrap a cluster; only the test knows the others. */
async function fixture(founders: number, more: number, first: NodeId = 1) {
  const directory = temporaryDirectory();
  const ports = await findFreePorts(founders + more);
  const all = ports.map((port, at) => ({ id: at + 1, host: '127.0.0.1', port }));
  const founding = all.slice(first - 1, first - 1 + founders);
  const signal = new Signal();
  const events: string[] = [];
  const start = async (
    id: NodeId,
    options: Partial<ClusterOptions<Uint8Array, Uint8Array>> = {},
  ): Promise<Node> => {
    const counter = new Counter(signal.changed);
    const cluster = await Cluster.start({
      id,
      peers: founding,
      dataDir: join(directory, `${id}`),
      stateMachine: counter,
      onLeadership: signal.changed,
      onEvent: (text) => {
        events.push(`${id}: ${text}`);
        signal.changed();
      },
      ...options,
    });
    onTestFinished(() => cluster.stop());
    return { id, cluster, counter };
  };
  const found = () => Promise.all(founding.map(({ id }) => start(id)));
  const joining = (id: NodeId) => start(id, { start: 'joins', peers: all });
  const seen = (text: string | RegExp) =>
    signal.until(() =>
      events.some((event) => (typeof text === 'string' ? event.includes(text) : text.test(event))),
    );
  return { all, start, found, joining, signal, seen, events };
}

const propose = (node: Node | undefined): Promise<unknown> =>
  node?.cluster.propose(Uint8Array.of(1)) ?? Promise.reject(new Error('there is no such node'));

const addressOf = (all: readonly { id: number; host: string; port: number }[], id: NodeId) =>
  all.find((one) => one.id === id) ?? { id, host: '', port: 0 };

describe('a cluster that grows and shrinks while it runs', () => {
  it('adds a node, which votes once it has kept up', async () => {
    const { all, found, joining, seen, signal } = await fixture(1, 2);
    const [one] = await found();
    await propose(one);
    const two = await joining(2);
    const decided = await one?.cluster.addNode(addressOf(all, 2));
    expect(decided?.members.map(({ id, role }) => [id, role])).toEqual([
      [1, 'voter'],
      [2, 'voter'],
    ]);
    await seen('the membership advances to voters 1, 2, learners none');
    const three = await joining(3);
    await two.cluster.addNode({ ...addressOf(all, 3), role: 'learner' });
    await Promise.all([propose(one), propose(two), propose(three)]);
    await signal.until(() => [one, two, three].every((node) => node?.counter.count === 4));
    await seen(/members as of version [\da-f]+: 1 \(voter.* 2 \(voter.* 3 \(learner/);
  });

  it('loses the node that leads, and one more, without losing a command', async () => {
    const { found, signal, seen } = await fixture(3, 0);
    const nodes = await found();
    await Promise.all(nodes.map(propose));
    const leader = nodes.find(({ cluster }) => cluster.leadership.role === 'leader');
    const rest = nodes.filter((node) => node !== leader);
    const load = rest.flatMap((node) => Array.from({ length: 50 }, () => propose(node)));
    await rest[0]?.cluster.removeNode(leader?.id ?? 0);
    await Promise.all(load);
    await seen(`${leader?.id}: node`);
    await signal.until(() => rest.some(({ cluster }) => cluster.leadership.role === 'leader'));
    const last = rest.find(({ cluster }) => cluster.leadership.role === 'leader');
    const other = rest.find((node) => node !== last);
    await last?.cluster.removeNode(other?.id ?? 0);
    await propose(last);
    expect(last?.counter.count).toBe(104);
  });

  it('replaces a dead node: the dead one counts until the new one has kept up', async () => {
    const { all, found, joining, seen, start } = await fixture(3, 1);
    const nodes = await found();
    await Promise.all(nodes.map(propose));
    const [one, two, dead] = nodes;
    await dead?.cluster.stop();
    await one?.cluster.addNode(addressOf(all, 4));
    await one?.cluster.removeNode(3);
    const { raft } = one?.cluster.status ?? {};
    expect(raft?.membership.voters).toEqual([1, 2, 3]);
    const four = await joining(4);
    await seen('the membership advances to voters 1, 2, 4, learners none');
    await seen('the membership has reached version');
    // Now any two of the three are enough again.
    await two?.cluster.stop();
    await Promise.all([propose(one), propose(four)]);
    const again = await start(2);
    await propose(again);
    expect(again.counter.count).toBe(6);
  });

  it.each<[string, NodeId, NodeId, NodeId]>([
    ['a higher id', 4, 1, 1],
    ['a lower id', 1, 4, 2],
  ])(
    'catches up a member that was away while the current leader joined, under %s',
    { timeout: 60_000 },
    async (_what, newcomer, away, first) => {
      const { all, start, found, joining, signal, seen } = await fixture(3, 1, first);
      const nodes = await found();
      const absent = nodes.find(({ id }) => id === away)!;
      const [one, two] = nodes.filter(({ id }) => id !== away) as [Node, Node];
      await propose(absent);
      await absent.cluster.stop();
      await signal.until(() => [one, two].some(({ cluster }) => cluster.leadership.isServing));
      const fourth = await joining(newcomer);
      const { version, versionText } = await one.cluster.addNode(addressOf(all, newcomer));
      expect(versionText).toBe(version.toString(16));
      await seen(`the membership has reached version ${versionText}`);
      const leads = (): boolean => fourth.cluster.leadership.role === 'leader';
      while (!leads()) {
        for (const { cluster } of [one, two]) {
          cluster.transferLeadership(newcomer).catch(() => undefined);
        }
        await Promise.race([signal.until(leads), sleep(500)]);
      }
      await propose(one);
      // Neither its options nor its log mention the newcomer.
      const back = await start(away);
      await signal.until(() => back.counter.count === 2);
      await two.cluster.stop();
      await propose(one);
      await signal.until(() => back.counter.count === 3);
    },
  );

  it('removes a long-dead voter if configured to, and no others', async () => {
    const { start, all, seen, events } = await fixture(4, 0);
    const options = { removeDeadAfterMs: 300 };
    // The limit comes with a restart: at the first start, a late node would be the dead one.
    const before = await Promise.all(all.map(({ id }) => start(id)));
    await Promise.all(before.map(propose));
    await Promise.all(before.map(({ cluster }) => cluster.stop()));
    const nodes = await Promise.all(all.slice(1).map(({ id }) => start(id, options)));
    await Promise.all(nodes.map(propose));
    const [second, ...rest] = nodes;
    await seen('node 1 is removed: it has been down for too long');
    await seen('the membership has reached version');
    await second?.cluster.stop();
    await Promise.all(rest.map(propose));
    expect(events).toContainEqual(
      expect.stringMatching(/members as of version [\da-f]+: 2 \(.* 3 \(.* 4 \(/) as string,
    );
    expect(events.filter((event) => event.includes('is removed'))).toHaveLength(1);
  });

  it('knows the zone of a dead voter after a restart, and gives its vote to its standby', async () => {
    const { start, all, seen } = await fixture(5, 0);
    const peers = all.map((peer) => (peer.id > 3 ? { ...peer, role: 'learner' as const } : peer));
    const zones = ['a', 'b', 'c', 'd', 'a'];
    const startIn = (id: NodeId, replaceDeadAfterMs: number) =>
      start(id, { peers, zone: zones[id - 1], replaceDeadAfterMs });
    const before = await Promise.all(all.map(({ id }) => startIn(id, Infinity)));
    const isRecorded = ({ cluster }: Node): boolean =>
      cluster.members?.members.map(({ zone }) => zone).join() === zones.join();
    await expect.poll(() => before.every(isRecorded), { timeout: 15_000 }).toBe(true);
    expect(before[0]?.cluster.members?.version).toBe(0);
    await Promise.all(before.map(propose));
    await Promise.all(before.map(({ cluster }) => cluster.stop()));
    // The standbys first: the leader chooses among those that run.
    await Promise.all([4, 5].map((id) => startIn(id, 300)));
    const [two, three] = await Promise.all([2, 3].map((id) => startIn(id, 300)));
    await seen('node 1 is replaced by its standby, node 5');
    // A request without zones leaves them unchanged.
    const decided = await three?.cluster.addNode({ ...addressOf(all, 1), role: 'learner' });
    expect(decided?.members.map(({ zone }) => zone)).toEqual(zones);
    await two?.cluster.stop();
    await propose(three);
    expect(three?.counter.count).toBe(6);
  }, 60_000);

  it('refuses invalid changes, with a reason', async () => {
    const { all, found, seen } = await fixture(3, 2);
    const nodes = await found();
    await Promise.all(nodes.map(propose));
    const [one] = nodes;
    const refused = (message: RegExp) => ({
      code: 'MEMBERS_REFUSED',
      message: expect.stringMatching(message) as string,
    });
    const same = { ...addressOf(all, 1), id: 4 };
    await expect(one?.cluster.addNode(same)).rejects.toMatchObject(refused(/nodes 1 and 4 have/));
    const nobody = { ...addressOf(all, 1), priority: -1 };
    await expect(one?.cluster.addNode(nobody)).rejects.toMatchObject(refused(/priority -1/));
    const leader = nodes.find(({ cluster }) => cluster.leadership.role === 'leader');
    const [gone, left] = nodes.filter((node) => node !== leader);
    await gone?.cluster.stop();
    await seen(`${leader?.id}: lost node ${gone?.id}`);
    const learner = { ...addressOf(all, left?.id ?? 0), role: 'learner' as const };
    await expect(left?.cluster.addNode(learner)).rejects.toMatchObject(
      refused(/no majority of the voters .* is alive/),
    );
    await propose(left);
  });
});
