import { describe, expect, test } from 'vitest';
import { type ClusterHealth, healthIn } from '../../src/remote/cluster-check/cluster-health.ts';
import { memberListOf } from '../../src/remote/cluster-check/configuration-text.ts';
import { observeWith } from '../../src/remote/cluster-check/observation.ts';
import { resizeObstacle } from '../../src/remote/cluster-check/resize-verdict.ts';
import { stopVerdict } from '../../src/remote/cluster-check/stop-verdict.ts';
import type { PeerView } from '../../src/remote/reports/node-view.ts';
import type { ServerAnswer } from '../../src/remote/server-answer.ts';
import { answerOf, configurationOf, silence } from './support.ts';

/** The keys are `FROM>TO`: what node FROM reports about its peer TO. */
type Reports = Readonly<Record<string, Partial<PeerView>>>;

function answersOf(count: number, reports: Reports): ServerAnswer[] {
  const ids = Array.from({ length: count }, (_, at) => at + 1);
  return ids.map((id) => {
    const peers = ids
      .filter((node) => node !== id)
      .map((node) => ({ node, connected: true, silentMs: 40, ...reports[`${id}>${node}`] }));
    return answerOf(id, { configuration: configurationOf(ids), voters: ids, peers });
  });
}

const healthOf = (answers: readonly ServerAnswer[]): Promise<ClusterHealth> =>
  healthIn({ list: memberListOf(answers[0]!.view!), answers });

const via = (...relays: number[]): Partial<PeerView> => ({
  link: { state: 'relayed', via: relays, roundTripMs: null },
});

const stoppable = (health: ClusterHealth): readonly (number | null)[] =>
  health.nodes.filter((node) => stopVerdict(health, node).canStop).map(({ node }) => node);

describe('a bad link', () => {
  test('that is relayed is reported once, with the relay and the remedy', async () => {
    const health = await healthOf(answersOf(3, { '1>3': via(2), '3>1': via(2) }));
    expect(health).toMatchObject({ status: 'impaired', votersAlive: 3 });
    const addresses = ['10.0.0.1:2888', '10.0.0.3:2888'];
    expect(health.badLinks).toEqual([{ nodes: [1, 3], addresses, state: 'relayed', via: [2] }]);
    expect(health.problems).toMatchObject([
      {
        code: 'linkRelayed',
        what: 'the link between nodes 1 and 3 is bad; their messages are relayed by node 2',
        advice:
          'check the network and firewalls between 10.0.0.1:2888 and 10.0.0.3:2888, both ways; ' +
          'until then they depend on node 2',
      },
    ]);
  });

  test('lists its relays from the lower id, whichever end reports it', async () => {
    const { badLinks } = await healthOf(answersOf(5, { '5>1': via(4, 2) }));
    expect(badLinks).toMatchObject([{ nodes: [1, 5], via: [2, 4] }]);
  });

  test.each<Reports>([
    { '2>3': { connected: false }, '3>2': { connected: false } },
    { '3>2': { silentMs: 9_000 } },
  ])('that is not relayed is reported once as down: %j', async (reports) => {
    const { problems } = await healthOf(answersOf(3, reports));
    expect(problems.map(({ what }) => what)).toEqual(['the link between nodes 2 and 3 is down']);
  });

  test('is reported when only its relay can be asked', async () => {
    const link = { state: 'direct', via: [], roundTripMs: 1 } as const;
    const detours = [{ to: 1, via: [2] }];
    const [, relay] = answersOf(3, { '2>3': { link: { ...link, detours } } });
    expect((await healthOf([relay!])).badLinks).toMatchObject([{ nodes: [1, 3], via: [2] }]);
  });

  test("is not reported between two heartbeats of an application's followers", async () => {
    const link = { state: 'direct', via: [], roundTripMs: 1 } as const;
    const health = await healthOf(answersOf(3, { '2>3': { link, silentMs: 1_040 } }));
    expect(health.badLinks).toEqual([]);
  });

  test('is not reported for a node that has failed', async () => {
    const answers = answersOf(3, { '1>3': { ...via(2), silentMs: 9_000 } });
    expect((await healthOf(answers.with(2, silence(3)))).badLinks).toEqual([]);
  });

  test('is not reported for a node that cannot start on its full disk', async () => {
    const answers = answersOf(3, { '1>3': { connected: false }, '2>3': { connected: false } });
    const full = {
      ...answerOf(3, { mode: null }),
      view: undefined,
      starting: 'no space',
      startingCode: 'diskFull' as const,
    };
    const first = answers.with(2, full);
    const servers = first.map(({ server }) => server);
    // A repeated query may run out of time between its two words.
    const ask = () => Promise.resolve(first.shift() ?? { ...full, starting: undefined });
    const { problems } = await healthIn(await observeWith(servers, ask, 100));
    expect(problems).toMatchObject([{ advice: expect.stringContaining('free up space') }]);
  });

  test('prevents stopping or removing its only relay', async () => {
    const health = await healthOf(answersOf(3, { '1>3': via(2) }));
    expect(stoppable(health)).toEqual([1, 3]);
    expect(stopVerdict(health, health.nodes[1]).reason).toMatch(/^node 3 would be cut off: /);
    expect(resizeObstacle(health, [1, 3])?.reason).toContain('would be cut off');
    expect(resizeObstacle(health, [1, 2])).toBeUndefined();
  });

  test('does not prevent stopping a relay that another node can replace', async () => {
    expect(stoppable(await healthOf(answersOf(5, { '1>3': via(2) })))).toEqual([1, 2, 3, 4, 5]);
  });
});
