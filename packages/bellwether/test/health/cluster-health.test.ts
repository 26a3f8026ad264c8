import type { AddressFault } from '@bellwether/cluster';
import { describe, expect, test } from 'vitest';
import { portMismatch } from '../../src/node/members/port-mismatch.ts';
import { type ClusterHealth, healthIn } from '../../src/remote/cluster-check/cluster-health.ts';
import { memberListOf, readMemberList } from '../../src/remote/cluster-check/configuration-text.ts';
import { healthText } from '../../src/remote/cluster-check/health-text.ts';
import type { ServerAnswer } from '../../src/remote/server-answer.ts';
import { answerOf, configurationOf, silence, viewOf } from './support.ts';

/** The member list comes from the first answer. */
function healthOf(...answers: readonly ServerAnswer[]): Promise<ClusterHealth> {
  const view = answers.find((answer) => answer.view !== undefined)?.view;
  return healthIn({ list: view && memberListOf(view), answers });
}

const problemsIn = ({ problems }: ClusterHealth): readonly string[] =>
  problems.map(({ what, advice }) => `${what}: ${advice}`);

/** The leader no longer hears node `id`. */
const lost = (id: number): ServerAnswer =>
  answerOf(1, {
    peers: viewOf(1).peers.map((peer) => (peer.node === id ? { ...peer, silentMs: 9_000 } : peer)),
  });

describe('the health of a cluster', () => {
  test('that has had no quorum for long names the command that recovers it', async () => {
    const after = async (leaderlessMs: number): Promise<string> => {
      const alone = answerOf(3, { mode: null, leader: null, peers: [], leaderlessMs });
      return problemsIn(await healthOf(alone, silence(1), silence(2))).join('\n');
    };
    expect(await after(60_000)).not.toContain('recover');
    expect(await after(600_000)).toMatch(/no quorum for 10 minutes: .*"bellwether recover"/);
  });

  test('that is healthy', async () => {
    const health = await healthOf(answerOf(1), answerOf(2), answerOf(3));
    expect(health).toMatchObject({ status: 'well', problems: [] });
    expect(health.leader).toMatchObject({ node: 1, sinceMs: 1_700_000_000_000 });
    expect(health).toMatchObject({ voters: 3, votersAlive: 3, tolerance: 1, toleranceMax: 1 });
  });

  test('with a node that is down shows the remaining tolerance and the remedy', async () => {
    const health = await healthOf(lost(3), answerOf(2), silence(3));
    expect(health).toMatchObject({ status: 'impaired', votersAlive: 2, tolerance: 0 });
    expect(problemsIn(health)).toEqual([
      'node 3 does not answer at 10.0.0.3:2183: connection refused: ' +
        'start it; the end of its log says why it stopped',
    ]);
  });

  test('with a node that only the leader can reach is healthy', async () => {
    const health = await healthOf(
      answerOf(1),
      answerOf(2),
      silence(3, 'no answer in 1.5 s', 'timeout'),
    );
    expect(health).toMatchObject({ status: 'well', votersAlive: 3 });
    expect(health.nodes[2]).toMatchObject({ node: 3, state: 'heard' });
  });

  test('without a quorum says how many are missing, and which', async () => {
    const health = await healthOf(
      answerOf(1, { mode: null, leader: null }),
      silence(2),
      silence(3),
    );
    expect(health).toMatchObject({ status: 'down', leader: null, votersAlive: 1, tolerance: -1 });
    expect(problemsIn(health)).toEqual([
      'no quorum: 1 of 3 voters answers: ' +
        'start node 2 or node 3; until then nothing can be written',
    ]);
  });

  test('with a quorum but no leader points to the peer connections', async () => {
    const alone = { mode: null, leader: null };
    const health = await healthOf(answerOf(1, alone), answerOf(2, alone), silence(3));
    expect(health).toMatchObject({ status: 'down', tolerance: 0 });
    expect(problemsIn(health)[0]).toMatch(/^no leader, though 2 of 3 voters answer: /);
  });

  describe('without a leader, when only one node can be asked', () => {
    const hearing = (...ids: number[]): Promise<ClusterHealth> => {
      const peers = viewOf(2).peers.map((peer) => ({
        ...peer,
        connected: ids.includes(peer.node),
      }));
      return healthOf(answerOf(2, { mode: null, leader: null, peers }));
    };

    test('counts the voters that it hears', async () => {
      const health = await hearing(3);
      expect(health.nodes.map(({ state }) => state)).toEqual(['silent', 'waiting', 'heard']);
      expect(problemsIn(health)[0]).toMatch(
        /^no leader, though 2 of 3 .*start node 1, because a new cluster may wait/,
      );
    });

    test('has no quorum if it hears none', async () => {
      expect(healthText(await hearing())).toContain('\n1 of 3 voters up; no quorum\n');
    });

    test('does not claim that voters are up if it knows nothing of them', async () => {
      const health = await healthOf(answerOf(2, { mode: null, leader: null, peers: [] }));
      expect(healthText(health)).toContain('\nat most 3 of 3 voters up;');
    });
  });

  test('names lagging nodes, stalled or full disks, and broken connections', async () => {
    const disk = { freeBytes: 2 ** 30, totalBytes: 2 ** 40 };
    const cut = viewOf(3).peers.map((peer) => ({ ...peer, connected: peer.node !== 2 }));
    const health = await healthOf(
      answerOf(1, { applied: 12_345, disk }),
      answerOf(2, { applied: 45, stall: 'disk' }),
      answerOf(3, { mode: null, applied: 12_345, peers: cut }),
    );
    expect(health).toMatchObject({ status: 'impaired', votersAlive: 2 });
    expect(health.nodes.map(({ behind }) => behind)).toEqual([0, 12_300, null]);
    expect(health.problems.map(({ what }) => what)).toEqual([
      'node 1 has 1,020 MiB left on its disk',
      'node 2 is stalled by its disk',
      'node 3 is up, but has no leader',
      'the link between nodes 2 and 3 is down',
    ]);
  });

  test('names a data directory that a serving node may not write to', async () => {
    const health = await healthOf(answerOf(1), answerOf(2, { unwritable: '/data' }), answerOf(3));
    expect(health).toMatchObject({
      status: 'impaired',
      problems: [{ what: 'node 2 may not create files in /data' }],
    });
  });

  test('counts a joining node only once it votes, and a leaving one while it still does', async () => {
    const change = {
      configuration: configurationOf([1, 2, 4], 'a'),
      leaving: configurationOf([3]).split('\n')[0] ?? '',
      voters: [1, 2, 3],
    };
    const health = await healthOf(answerOf(1, change), answerOf(2), answerOf(3), silence(4));
    expect(health).toMatchObject({ voters: 3, votersAlive: 3, tolerance: 1 });
    expect(health.nodes.map(({ node, role, phase }) => [node, role, phase])).toEqual([
      [1, 'voter', 'member'],
      [2, 'voter', 'member'],
      [3, 'voter', 'leaves'],
      [4, 'learner', 'joins'],
    ]);
    expect(problemsIn(health)[0]).toMatch(
      /node 4 .*: start it: it will vote once it has caught up$/,
    );
  });

  test('distinguishes a server of another cluster from a member', async () => {
    const stranger = answerOf(7, { configuration: '', mode: 'standalone', voters: [7] });
    const health = await healthOf(answerOf(1), answerOf(2), answerOf(3), stranger);
    expect(health.voters).toBe(3);
    expect(health.problems.map(({ what }) => what)).toEqual([
      'node 1 at 10.0.0.1:2181 and node 7 at 10.0.0.7:2187 are both leaders',
      'node 7 at 10.0.0.7:2187 is not a member of this cluster',
    ]);
  });

  test('lists the error of each given server when none answers', async () => {
    const health = await healthOf(silence(1, 'unknown host', 'unknownHost'), silence(2));
    expect(health.status).toBe('down');
    expect(problemsIn(health)).toEqual([
      '10.0.0.1:2181 does not answer: unknown host: look at it',
      '10.0.0.2:2182 does not answer: connection refused: look at it',
    ]);
  });
});

describe('Apache ZooKeeper', () => {
  /** It reports neither its id nor its peers, and its zxid counter restarts in each epoch. */
  const apache = (id: number, mode: string, epoch: number, entries: number): ServerAnswer => {
    const untold = { view: undefined, id: undefined, leadingSinceMs: undefined };
    return { ...answerOf(id), mode, progress: { epoch, entries }, ...untold };
  };

  test('is described as far as it reports anything', async () => {
    const list = readMemberList(configurationOf([1, 2, 3]));
    const answers = [apache(1, 'follower', 2, 7), apache(2, 'leader', 2, 9)];
    const health = await healthIn({ list, answers: [...answers, apache(3, 'follower', 1, 5_000)] });
    expect(health.leader).toEqual({ node: 2, clients: '10.0.0.2:2182', sinceMs: null });
    expect(health.nodes.map(({ behind }) => behind)).toEqual([2, 0, 9]);
  });

  test('on one host, where the servers cannot be told apart', async () => {
    const lines = [1, 2, 3].map((id) => `server.${id}=127.0.0.1:288${id}:388${id}:participant`);
    const list = readMemberList([...lines, 'version=0'].join('\n'));
    const here = (id: number, mode: string): ServerAnswer => {
      return { ...apache(id, mode, 1, 0), server: { host: '127.0.0.1', port: portAt(id) } };
    };
    const health = await healthIn({ list, answers: [here(1, 'leader'), here(2, 'follower')] });
    expect(health).toMatchObject({ status: 'well', voters: 3, votersAlive: 3 });
    expect(health.nodes.map(({ node, state }) => [node, state])).toEqual([
      [null, 'serving'],
      [null, 'serving'],
      [null, 'unknown'],
    ]);
    const two = { ...here(2, 'follower'), id: 2 };
    const told = await healthIn({
      list,
      answers: [{ ...here(1, 'leader'), id: 1 }, two, here(3, 'follower')],
    });
    expect(told.nodes.map(({ node }) => node)).toEqual([1, 2, 3]);
  });
});

const portAt = (id: number): number => 2180 + id;

test('the text has the verdict first, and advice below the table', async () => {
  const health = await healthOf(lost(3), answerOf(2), silence(3));
  const sinceMs = Date.parse('2026-03-01T10:00:00.250Z');
  const text = healthText({ ...health, leader: { ...health.leader!, sinceMs } }, sinceMs + 90_000);
  expect(text).toBe(`degraded: node 1 is the leader since 2026-03-01T10:00:00Z (90 s)
2 of 3 voters up; no further failure tolerated (1 when all are up)

node  clients        role      behind  state
1     10.0.0.1:2181  leader    0       serving
2     10.0.0.2:2182  follower  0       serving
3     10.0.0.3:2183  voter     -       no answer (connection refused)

! node 3 does not answer at 10.0.0.3:2183: connection refused
  start it; the end of its log says why it stopped
`);
});

describe('connections between nodes without TLS', () => {
  const thirdLine = async (...answers: readonly ServerAnswer[]): Promise<string | undefined> =>
    healthText(await healthOf(...answers)).split('\n')[2];

  test('are listed once, whichever node reports them', async () => {
    const moving = [
      answerOf(1, { peersInClear: [3, 2] }),
      answerOf(2, { peersInClear: [1] }),
      answerOf(3),
    ];
    const { plaintextLinks, linksInClear } = await healthOf(...moving);
    expect(plaintextLinks).toEqual([
      [1, 2],
      [1, 3],
      [2, 3],
    ]);
    expect(linksInClear, 'the deprecated name').toEqual(plaintextLinks);
    expect(await thirdLine(...moving)).toBe(
      'still without TLS: the connections between nodes 1 and 2, 1 and 3, 2 and 3',
    );
  });

  test('are not mentioned without TLS, and absent when all use TLS', async () => {
    expect(await thirdLine(answerOf(1), answerOf(2), answerOf(3))).toBe('');
    const secure = [1, 2, 3].map((id) => answerOf(id, { peersInClear: [] }));
    expect(await thirdLine(...secure)).toBe('all known connections between nodes use TLS');
  });
});

describe('health names the cause', () => {
  const alone = { mode: null, leader: null };

  test('of a peer port that differs from the list, without an alarm while links work', async () => {
    const own = { id: 3, role: 'learner', host: 'c', port: 2888, clientPort: 2181 } as const;
    const settings = { nodeId: 3, members: [own], peerListen: { address: 'c', port: 2888 } };
    expect(portMismatch(settings, [own])).toBeUndefined();
    const text = portMismatch(settings, [{ ...own, port: 3888 }])!;
    expect(text).toMatch(/port 2888, .* c:3888: .*members add 3 c:2888 --client 2181 --learner"/);
    const third = answerOf(3, { portMismatch: text });
    expect(await healthOf(answerOf(1), answerOf(2), third)).toMatchObject({
      status: 'well',
      notes: [text],
    });
    expect(problemsIn(await healthOf(lost(3), answerOf(2), third))[0]).toContain(
      'correct the peer ports',
    );
  });

  test('of a wrong peer address, which is only a note if the leader knows a right one', async () => {
    const fault = { address: 'c:3888', reason: 'connect ECONNREFUSED', listensAt: 'c:2888' };
    const leaderWith = (addressFault: AddressFault) =>
      answerOf(1, {
        peers: viewOf(1).peers.map((it) => (it.node === 3 ? { ...it, addressFault } : it)),
      });
    const others = [answerOf(2), answerOf(3, { portMismatch: 'a suspicion' })];
    const health = await healthOf(leaderWith(fault), ...others);
    expect(health).toMatchObject({
      status: 'impaired',
      problems: [{ code: 'wrongAddress', node: 3, address: 'c:3888', role: 'voter' }],
    });
    expect(health.problems[0]?.advice).toContain('members add 3 c:2888 --client');
    expect(health.notes).toBeUndefined();
    expect(await healthOf(leaderWith({ ...fault, hasFallback: true }), ...others)).toMatchObject({
      status: 'well',
      notes: [expect.stringContaining('c:3888')],
    });
  });

  test('of a node that copies, even without its view', async () => {
    const leader = answerOf(1, { peers: viewOf(1).peers.map((it) => ({ ...it, committed: 0 })) });
    const peers = viewOf(3).peers.map((it) => ({ ...it, silentMs: 4_000 }));
    const third = answerOf(3, { mode: null, peers });
    for (const view of [third.view, undefined]) {
      const { problems } = await healthOf(leader, answerOf(2), { ...third, view });
      expect(problems).toMatchObject([{ what: 'node 3 is catching up with the leader' }]);
    }
  });

  test('of a removed node', async () => {
    const health = await healthOf(answerOf(1), answerOf(2), answerOf(3), answerOf(4, alone));
    expect(health.problems).toHaveLength(1);
    expect(healthText(health)).not.toContain('no leader');
  });

  test('of a single node with a full disk', async () => {
    const repair = { cause: 'diskFull', phase: 'waiting', message: '' } as const;
    const health = await healthOf(answerOf(1, { ...alone, configuration: '', peers: [], repair }));
    expect(health.problems).toMatchObject([{ what: 'node 1 has a full disk' }]);
  });

  test('of a voter of another history, which does not count', async () => {
    const history = { id: 'a', description: 'a', foreign: [{ node: 2, description: 'b' }] };
    const health = await healthOf(
      answerOf(1, { ...alone, history }),
      answerOf(2, alone),
      silence(3),
    );
    expect(health).toMatchObject({ votersAlive: 1, tolerance: -1 });
  });
});
