import { expect, test } from 'vitest';
import { healthIn } from '../../src/remote/cluster-check/cluster-health.ts';
import { memberListOf } from '../../src/remote/cluster-check/configuration-text.ts';
import type { ServerAnswer } from '../../src/remote/server-answer.ts';
import { stopVerdict, type StopVerdict } from '../../src/remote/cluster-check/stop-verdict.ts';
import { answerOf, configurationOf, silence, viewOf } from './support.ts';

async function verdictOn(
  id: number,
  answers: readonly ServerAnswer[],
  spare?: number,
): Promise<StopVerdict> {
  const view = answers.find((answer) => answer.view !== undefined)?.view;
  const health = await healthIn({ list: view && memberListOf(view), answers });
  return stopVerdict(
    health,
    health.nodes.find(({ node }) => node === id),
    spare,
  );
}

/** The whole cluster of so many voters, of which some are changed. */
function cluster(size: number, change: Readonly<Record<number, ServerAnswer>> = {}) {
  const ids = Array.from({ length: size }, (_, i) => i + 1);
  const peersOf = (own: number) =>
    ids.flatMap((node) => {
      const isHeard = change[node] === undefined || change[node].state !== 'silent';
      return node === own ? [] : [{ node, connected: isHeard, silentMs: isHeard ? 40 : null }];
    });
  const seen = { configuration: configurationOf(ids), voters: ids };
  return ids.map((id) => change[id] ?? answerOf(id, { ...seen, peers: peersOf(id) }));
}

test('a node can be stopped when the others are healthy, the leader last', async () => {
  const follower = await verdictOn(2, cluster(3));
  expect(follower).toEqual({
    code: null,
    node: 2,
    clients: '10.0.0.2:2182',
    canStop: true,
    leads: false,
    reason: null,
    advice: null,
    order: [2, 3, 1],
  });
  expect(await verdictOn(1, cluster(3))).toMatchObject({ canStop: true, leads: true });
});

test('not while another one is down, behind or without a leader', async () => {
  const down = await verdictOn(2, cluster(3, { 3: silence(3) }));
  expect(down).toMatchObject({
    canStop: false,
    reason: 'node 3 does not answer: connection refused',
  });
  // It is down already: the others are what counts.
  expect(await verdictOn(3, cluster(3, { 3: silence(3) }))).toMatchObject({ canStop: true });
  const behind = await verdictOn(2, cluster(3, { 3: answerOf(3, { applied: 60 }) }));
  expect(behind).toMatchObject({ canStop: false, reason: 'node 3 lags by 40 entries' });
  const lost = await verdictOn(2, cluster(3, { 3: answerOf(3, { mode: null }) }));
  expect(lost).toMatchObject({ canStop: false, reason: 'node 3 has no leader yet' });
});

test('of five, two at once only if requested', async () => {
  const one = cluster(5, { 5: silence(5) });
  expect(await verdictOn(2, one)).toMatchObject({ canStop: false });
  expect(await verdictOn(2, one, 0)).toMatchObject({ canStop: true });
  const two = cluster(5, { 4: silence(4), 5: silence(5) });
  expect(await verdictOn(2, two, 0)).toMatchObject({ canStop: false });
  expect(await verdictOn(2, cluster(5), 2)).toMatchObject({
    canStop: false,
    reason: 'while one of 5 voters is down, 1 at most may fail',
  });
});

test('never without a pause where there are fewer than three voters', async () => {
  const reason = 'there are only 2 voters: nothing can be written while it is down';
  expect(await verdictOn(2, cluster(2))).toMatchObject({ canStop: false, reason });
});

test('says what is wrong when there is no leader', async () => {
  const leaderless = answerOf(1, { mode: null, leader: null });
  const verdict = await verdictOn(1, [leaderless, silence(2), silence(3)]);
  expect(verdict).toMatchObject({ canStop: false, reason: 'no quorum: 1 of 3 voters answers' });
});

test("relies on the peers' reports for an unreachable node", async () => {
  const unreached = silence(3, 'no answer in 1.5 s', 'timeout');
  const leaderThat = (committed: number | undefined): ServerAnswer =>
    answerOf(1, {
      applied: 100_000,
      peers: viewOf(1).peers.map((peer) =>
        committed === undefined ? peer : { ...peer, committed },
      ),
    });
  const caughtUp = answerOf(2, { applied: 100_000 });
  const judged = async (committed: number | undefined) =>
    verdictOn(2, [leaderThat(committed), caughtUp, unreached]);
  expect(await judged(99_000)).toMatchObject({ canStop: true });
  expect(await judged(20_000)).toMatchObject({ reason: 'node 3 lags by 80,000 entries' });
  expect(await judged(undefined)).toMatchObject({ reason: 'the state of node 3 is unknown' });
});

test('does not rely on an unreachable node that its peers report as empty', async () => {
  const peers = viewOf(1).peers.map((peer) => ({ ...peer, committed: peer.node === 3 ? 0 : 90 }));
  const answers = [answerOf(1, { applied: 90, peers }), answerOf(2, { applied: 90 }), silence(3)];
  expect(await verdictOn(2, answers)).toMatchObject({
    canStop: false,
    reason: 'node 3 lags by 90 entries',
  });
});
