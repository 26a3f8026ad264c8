import { describe, expect, test } from 'vitest';
import { hashOf, planOf } from '../../src/playground/address.ts';
import { readActs, writeActs } from '../../src/playground/model/acts.ts';
import { Run } from '../../src/playground/model/run.ts';
import { Player } from '../../src/playground/player.ts';

const PLAN = { seed: 7, nodes: 3, story: undefined, acts: [] };

const reported = ({ cluster }: Run): unknown => ({
  events: cluster.chronicle.events,
  confirmed: cluster.confirmed,
  flights: cluster.flights.all,
});

describe('a run', () => {
  test('is reproduced from its URL, including manual actions, at any step size', () => {
    const first = new Run(PLAN);
    for (let atMs = 0; atMs < 200; atMs += 1.7) first.run(atMs);
    first.act({ kind: 'kill', node: first.cluster.leader!.id });
    first.run(333.3);
    first.act({ kind: 'cut', from: 1, to: 2 });
    for (let atMs = 334; atMs < 900; atMs += 16) first.run(atMs);
    first.run(900);

    const second = new Run(planOf(hashOf(first.plan)));
    second.run(900);
    expect(reported(second)).toEqual(reported(first));
    expect(second.cluster.chronicle.events.length).toBeGreaterThan(8);
  });

  test('differs with another seed', () => {
    const [one, other] = [1, 2].map((seed) => new Run({ ...PLAN, seed }));
    expect(one!.cluster.confirmed).not.toEqual(other!.cluster.confirmed);
  });

  test('goes back and forth event by event', () => {
    const player = new Player(planOf('#story=leader-dies'), false);
    const events = (): readonly string[] =>
      player.run.cluster.chronicle.events.map(({ text }) => text);
    for (let step = 0; step < 4; step++) player.stepForward();
    const seen = events();
    expect(seen.length).toBeGreaterThanOrEqual(4);
    player.stepBack();
    expect(events().length).toBeLessThan(seen.length);
    while (events().length < seen.length) player.stepForward();
    expect(events()).toEqual(seen);
  });
});

describe('a URL', () => {
  test('with invalid values opens the defaults', () => {
    expect(planOf('')).toMatchObject({ story: { id: 'leader-dies' }, seed: 1, acts: [] });
    const odd = planOf('#story=%3Cscript%3E&nodes=99&seed=x&acts=1-kill-9_x_5-explode-1_-1-kill-1');
    expect(odd).toEqual({ story: undefined, nodes: 3, seed: 1, acts: [] });
  });

  test('preserves every kind of action', () => {
    const acts = [
      { atMs: 12.5, act: { kind: 'freeze', node: 2 } },
      { atMs: 400, act: { kind: 'slow', from: 3, to: 1 } },
    ] as const;
    expect(readActs(writeActs(acts), 3)).toEqual(acts);
  });
});
