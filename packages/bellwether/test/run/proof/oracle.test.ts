import { titled } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import { type Entry, violationsOf } from './oracle.ts';
import { Site, whyNoSite } from './site.ts';
import type { Outcome } from './traffic.ts';

const written = (token: number) => ({ token, replica: 'app1', atMs: 0 });
const start = (token: number): Entry => ({
  ...written(token),
  type: 'start',
  pid: 1,
  isAlone: true,
});
const executed = (token: number): Entry => ({ ...written(token), type: 'executed', id: 'a' });
const post = (status: number, body = ''): Outcome => {
  return { id: 'a', method: 'POST', via: 1, sentMs: 0, endedMs: 0, status, body };
};

describe('the oracle of "bellwether run"', () => {
  it('accepts a POST that was executed once, with or without an answer', () => {
    for (const outcome of [post(200, '1 a'), post(502)])
      expect(violationsOf([outcome], [start(1), executed(1), start(2)])).toEqual([]);
  });

  it.each<[string, Outcome[], Entry[]]>([
    ['no higher token', [], [start(2), start(2)]],
    ['two instances', [], [start(1), start(2), executed(1)]],
    ['executed twice', [], [start(1), executed(1), start(2), executed(2)]],
    ['executed despite 503', [post(503)], [start(1), executed(1)]],
    ['wrong answer', [post(200, '1 a')], [start(1)]],
  ])('finds: %s', (violation, outcomes, entries) => {
    expect(violationsOf(outcomes, entries)).toEqual([expect.stringContaining(violation)]);
  });

  const options = {
    layout: 'three replicas',
    security: 'a secret',
    flags: ['--lease=1500ms'],
  } as const;
  const reason = whyNoSite(options);
  const title = 'sees the daemons that remain if a supervisor is frozen together with its guard';

  it.skipIf(reason)(titled(title, reason), { timeout: 400_000 }, async () => {
    const site = new Site(options);
    onTestFinished(() => site.destroy());
    await site.start();
    expect(site.violations).toEqual([]);
    const { active, instance } = site;
    site.signal(await site.guardOn(active), 'SIGSTOP');
    site.supervisor(active).signal('SIGSTOP', 'main');
    // What remains neither listens nor writes, so only the flock shows it.
    site.signal(instance.pid, 'SIGKILL');
    await site.untilMovedFrom(active);
    expect(site.violations).toEqual([
      expect.stringMatching(/^two instances: .* another one running$/),
    ]);
  });
});
