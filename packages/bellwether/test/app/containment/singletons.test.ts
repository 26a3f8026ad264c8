import { it } from 'vitest';
import { expectContained } from './deployment.ts';

it.each([
  ['singleton', 'exit', 'memory', 1],
  ['singleton', 'throw', 'dataDir', 1],
  ['singleton', 'close', 'memory', 1],
  ['singleton', 'block', 'servers', 2],
  ['singleton', 'exhaustHeap', 'servers', 2],
  ['singleton', 'throwOutside', 'servers', 2],
  ['singleton', 'throwInTimer', 'memory', 1],
  ['singleton', 'exitZero', 'memory', 1],
  ['singleton', 'exit', 'servers', 1],
  ['singleton', 'throw', 'scripts', 1],
  ['singleton', 'kill', 'servers', 2],
] as const)(
  'a %s that ends its process by %s, with %s, takes %i, then one per replacement',
  expectContained,
  120_000,
);
