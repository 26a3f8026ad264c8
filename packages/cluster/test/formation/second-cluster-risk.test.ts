import { expect, it } from 'vitest';
import type { DiscoveryOptions } from '../../src/service/formation/discovery-options.ts';
import { type Discovery, parseDiscovery } from '../../src/service/formation/discovery.ts';
import { secondClusterRisk } from '../../src/service/formation/formation-settings.ts';

const riskOf = (discovery: string, options: DiscoveryOptions = {}) =>
  secondClusterRisk(options, parseDiscovery(discovery, undefined) as Discovery);

it('warns of a DNS name without the number of replicas', () => {
  expect(riskOf('shop.example')).toContain('set `expectedReplicas`');
});

it('does not warn if the size is known, a witness decides, or all replicas share a machine', () => {
  expect(riskOf('shop.example', { expectedReplicas: 1 })).toBeUndefined();
  expect(riskOf('shop.example', { witness: 'kubernetes' })).toBeUndefined();
  for (const it of ['a,b,c', 'local', 'localhost']) expect(riskOf(it)).toBeUndefined();
});
