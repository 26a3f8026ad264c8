import { it } from 'vitest';
import { expectContained } from './deployment.ts';

it.each([
  ['cron', 'closeOnRejection', 'servers', 1],
  ['cron', 'kill', 'servers', 2],
  ['cron', 'throwLater', 'dataDir', 1],
  ['cron', 'block', 'servers', 2],
  ['node-cron', 'kill', 'servers', 2],
  ['node-cron', 'throwLater', 'memory', 1],
  ['node-cron', 'exit', 'servers', 1],
] as const)(
  'a %s that ends its process by %s, with %s, takes %i, then one per replacement',
  expectContained,
  120_000,
);
