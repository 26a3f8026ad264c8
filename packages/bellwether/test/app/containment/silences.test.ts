import { expect, it } from 'vitest';
import { deploy, SLOW } from './deployment.ts';

it.for(['memory', 'servers'] as const)(
  'with %s, an item outlasts an event loop that is blocked for 20 s',
  { timeout: 120_000 },
  async (mode) => {
    const { app, slotsOf, until, command } = await deploy(mode, 'bystanders');
    await app.queue('q').put('long');
    await until('item', 1);
    command(slotsOf('item')[0]!, 'blockLong');
    await until('resumed', 1);
    await app.map('flags').set('finish', true);
    await expect
      .poll(() => app.queue('q').status(), SLOW)
      .toMatchObject({ totals: { done: 1, failedRuns: 0 } });
    expect(slotsOf('item')).toHaveLength(1);
  },
);
