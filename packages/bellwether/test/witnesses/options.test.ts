import { kubernetesWitness, optionsFromEnvironment, postgresWitness } from '@bellwether/cluster';
import { problemsInWitness, witnessOf } from '@bellwether/cluster/internal';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { joinCluster } from '../../src/app/join-cluster.ts';
import { settingsOf } from '../../src/app/options.ts';
import { scriptSettingsOf } from '../../src/app/scripts/options.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { read } from './calls.ts';

const pool = { connect: () => Promise.reject(new Error('unused')) };

beforeEach(() => {
  vi.stubEnv('KUBERNETES_SERVICE_HOST', '::1');
  vi.stubEnv('BELLWETHER_SERVICE_ACCOUNT_DIR', scratchDirectory({ namespace: 'team\n' }));
});
afterEach(() => vi.unstubAllEnvs());

describe('the option witness', () => {
  it.each([
    ['kubernetes', 'app', 'Shop.team.svc:7500', /team\/shop-witness$/],
    ['kubernetes', 'shop', 'a,b', /team\/shop-witness$/],
    ['kubernetes', 'My_Shop', undefined, /team\/my-shop-[\da-f]{8}-witness$/],
    ['kubernetes', '羊'.repeat(300), undefined, /team\/[\da-f]{8}-witness$/],
    ['kubernetes:own', 'app', 'shop', /team\/own$/],
    [postgresWitness(pool), 'shop', 'web', /row "shop" of bellwether_witness$/],
  ] as const)('names its record (%#)', (option, name, discovery, description) => {
    expect(witnessOf(option, { name, discovery }).description).toMatch(description);
  });

  it('guesses no name outside a cluster', async () => {
    await expect(read(postgresWitness(pool))).rejects.toThrow('key: is required');
    await expect(read(kubernetesWitness())).rejects.toThrow('name: is required');
  });

  it('comes from the environment, except with servers', () => {
    const environment = { BELLWETHER_DISCOVERY: 'shop', BELLWETHER_WITNESS: 'kubernetes' };
    expect(optionsFromEnvironment(environment).witness).toBe('kubernetes');
    expect(settingsOf({}, environment).witness).toBe('kubernetes');
    expect(settingsOf({ servers: 'zk' }, environment).witness).toBeUndefined();
  });

  it.each<[() => unknown, string | RegExp]>([
    [() => settingsOf({ servers: 'zk', witness: 'kubernetes' }), 'cannot be used with servers'],
    [() => settingsOf({}, { BELLWETHER_WITNESS: 'pg://a:word@b' }), /^(?!.*word).*'kubernetes'/],
    [() => settingsOf({ witness: 'kubernetes:' }), '"" is not a name'],
    [() => kubernetesWitness({ namespace: '../x' }), 'is not a name'],
    [() => kubernetesWitness({ server: 'http://api.test' }), 'https: URL'],
    [() => kubernetesWitness({ directory: scratchDirectory() }), 'automountServiceAccountToken'],
    [() => postgresWitness('pg://' as never), 'needs a Pool'],
    [() => postgresWitness(pool, { table: 'a"b' }), 'table must be'],
    [() => postgresWitness(pool, { key: '' }), 'key must be'],
  ])('refuses an invalid value (%#)', (call, message) => {
    expect(call).toThrow(message);
  });

  it('needs a pod for a node, but not for a script', async () => {
    vi.stubEnv('KUBERNETES_SERVICE_HOST', undefined);
    const options = { discovery: 'local', witness: 'kubernetes', log: false } as const;
    expect(problemsInWitness('kubernetes')).toEqual([expect.stringContaining('needs a pod')]);
    await expect(joinCluster(options)).rejects.toThrow('needs a pod');
    expect(scriptSettingsOf(options).discovery).toBe('local');
  });
});
