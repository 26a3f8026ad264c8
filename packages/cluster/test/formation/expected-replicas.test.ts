import { expect, it } from 'vitest';
import type { DiscoveryOptions } from '../../src/service/formation/discovery-options.ts';
import { type Discovery, parseDiscovery } from '../../src/service/formation/discovery.ts';
import { formationSettingsOf } from '../../src/service/formation/formation-settings.ts';

const ADDRESS = { host: '10.0.0.1', port: 7400 };

it.each<[string, DiscoveryOptions, number]>([
  ['shop.example', {}, 3],
  ['shop.example', { expectedReplicas: 1 }, 1],
  ['shop.example', { witness: 'kubernetes' }, 1],
  ['a,b', {}, 2],
  ['local', {}, 1],
  ['localhost', {}, 1],
])('discovery %s with %j expects %i replicas', (discovery, options, expected) => {
  const parsed = parseDiscovery(discovery) as Discovery;
  expect(formationSettingsOf(options, parsed, ADDRESS).expectedReplicas).toBe(expected);
});
