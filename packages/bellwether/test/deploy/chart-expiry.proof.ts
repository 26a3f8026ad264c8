/* The remedies of docs/operating/kubernetes.md for a release whose certificate has expired. */
import { X509Certificate } from 'node:crypto';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { CertificateAuthority, type Certified } from '@bellwether/testbed';
import { afterAll, describe, expect, it } from 'vitest';
import { blockOf, ROOT } from '../docs/blocks.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { IN_NAMESPACE } from './control-plane.ts';
import { addSecret, HEADLESS, health, plane, release, runner } from './kubernetes.ts';
import { until, untilVoters, useKubernetes } from './kubernetes.ts';
import { CHART, outputOf } from './tools.ts';
import { Witness } from './witness.ts';

useKubernetes();

/** Long enough for the nodes to load a certificate on a busy machine. */
const LIFETIME_MS = 15_000;
/** Outlasts each outage. */
const SESSION_MS = 600_000;
const PAGE = 'docs/operating/kubernetes.md';
const NAMES = [`*.${HEADLESS}`, HEADLESS];
const PODS = ['zk-0', 'zk-1', 'zk-2'];

const authority = new CertificateAuthority();
const ca = authority.certificate;
const filesOf = ({ key, cert }: Certified) => ({ 'tls.key': key, 'tls.crt': cert, 'ca.crt': ca });
const pods = () => PODS.map((name) => runner.pod(name));

const renew = (own: Certified, secret = 'keys'): Promise<string> =>
  plane.ask('PATCH', `${IN_NAMESPACE}/secrets/${secret}`, { stringData: filesOf(own) });

/** Lets the certificate of all pods expire, and then replaces some, which cannot rejoin. */
async function expire(restarted: readonly string[], secret = 'keys'): Promise<Certified> {
  const endMs = Date.now() + LIFETIME_MS;
  const old = authority.issue(NAMES, { to: new Date(endMs) });
  await renew(old, secret);
  await runner.deliverSecrets();
  const loaded = `for=peers until="${new X509Certificate(old.cert).validTo}"`;
  await until('all have it', () => pods().every((pod) => pod.container.output.includes(loaded)));
  // OpenSSL compares whole seconds.
  await until('it has expired', () => Date.now() > endMs + 1_000);
  for (const name of restarted) {
    const before = runner.pod(name);
    await before.kill();
    await until(`${name} runs again`, () => runner.pod(name) !== before);
    await until('it logs the expiry', () => runner.pod(name).container.output.includes('expired'));
  }
  return old;
}

const upgradeUnchecked = (values: string): Promise<string> =>
  outputOf(plane.helm('upgrade', 'zk', CHART, '--reuse-values', '--no-hooks', `--set=${values}`));

/** Waits until the first pod of a rollout has refused the old ones, and logs the remedy. */
const untilRefusing = (): Promise<true> =>
  until('zk-2 refuses its peers', () =>
    runner.pod('zk-2').container.output.includes('BELLWETHER_EXPIRED_PEERS='),
  );

async function untilRolledOut(): Promise<void> {
  await outputOf(plane.kubectl('rollout', 'status', 'statefulset/zk', '--timeout=4m'));
  await untilVoters(3);
}

describe('a release whose certificate expires, while a client writes', () => {
  let witness: Witness;
  afterAll(() => witness?.stop());

  it('begins with three pods, whose hooks use the plaintext port', async () => {
    await addSecret('first', filesOf(authority.issue(NAMES)));
    const tls = 'tls.enabled=true,tls.existingSecret=first,tls.clients=accepted';
    const waits = 'scaling.waitSeconds=10,upgradeCheck.waitSeconds=5';
    await outputOf(release(tls, waits, `maxSessionTimeout=${SESSION_MS}`));
    await untilVoters(3);
    const options = { tls: { ca, ...authority.issue(['app']) }, sessionTimeoutMs: SESSION_MS };
    witness = await Witness.start(`${HEADLESS}:2281`, options);
  });

  it('moves to another Secret with the same key, although the hooks object', async () => {
    const { key } = await expire([], 'first');
    const before = pods();
    await addSecret('keys', filesOf(authority.issue(NAMES, { key })));
    // From here on, the hooks need TLS, and wait as long as by default.
    await upgradeUnchecked(
      'tls.existingSecret=keys,tls.clients=required,upgradeCheck.waitSeconds=100',
    );
    await untilRolledOut();
    expect(before[2]?.preStop?.output).toMatch(/the cluster still needs it: .*expired/);
    expect(before.map(({ container }) => container.exitCode)).toEqual([0, 0, 0]);
    await witness.expectUnharmed('another Secret with the same key');
  });

  it('regains its quorum without a restart when the Secret gets a new key', async () => {
    await expire(['zk-0', 'zk-1']);
    await until('no pod is ready', () => pods().every(({ isReady }) => !isReady));
    const started = runner.history.length;
    await renew(authority.issue(NAMES));
    await runner.deliverSecrets();
    await untilVoters(3);
    expect(runner.history).toHaveLength(started);
    await witness.expectUnharmed('renewed in place');
  });

  it('completes a restart with the same key, although old pods never get the files', async () => {
    const { key } = await expire(['zk-0']);
    const before = pods();
    await renew(authority.issue(NAMES, { key }));
    await outputOf(plane.kubectl('rollout', 'restart', 'statefulset/zk'));
    await untilRolledOut();
    expect(before.map(({ container }) => container.exitCode)).toEqual([0, 0, 0]);
    await witness.expectUnharmed('restart with the same key');
  });

  it('completes a restart with a new key, once the old pods have the files', async () => {
    await expire([]);
    const before = pods();
    await renew(authority.issue(NAMES));
    await outputOf(plane.kubectl('rollout', 'restart', 'statefulset/zk'));
    await untilRefusing();
    expect(pods().map(({ isReady }) => isReady)).toEqual([true, true, false]);
    const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: 'zk-1' } };
    const evicted = plane.ask('POST', `${IN_NAMESPACE}/pods/zk-1/eviction`, eviction);
    await expect(evicted).rejects.toThrow('disruption budget');

    await runner.deliverSecrets();
    await untilRolledOut();
    expect(before.map(({ container }) => container.exitCode)).toEqual([0, 0, 0]);
    await witness.expectUnharmed('restart with a new key');
  });

  it('moves to another Secret with a new key, by the commands of the manual', async () => {
    await expire(['zk-0', 'zk-1']);
    expect((await release()).code).toBe(1);
    expect(runner.pod('zk-members').container.output).toMatch(/refused: .*expired/);
    const directory = scratchDirectory(filesOf(authority.issue(NAMES)));
    symlinkSync(join(ROOT, 'deploy'), join(directory, 'deploy'));
    await outputOf(plane.shell(blockOf(PAGE, 'old='), directory));
    await untilVoters(3);
    expect(JSON.stringify(pods().map(({ pod }) => pod))).not.toContain('EXPIRED_PEERS');
    expect((await health()).problems).toEqual([]);
    await witness.expectUnharmed('another Secret with a new key');
  });

  it('comes back with another Secret when all pods of a cluster that is down are deleted', async () => {
    await expire(['zk-0', 'zk-1'], 'keys-2');
    await addSecret('keys-3', filesOf(authority.issue(NAMES)));
    await upgradeUnchecked('tls.existingSecret=keys-3');
    await untilRefusing();
    await outputOf(plane.shell(blockOf(PAGE, 'kubectl delete pod'), ROOT));
    await untilRolledOut();
    await witness.expectUnharmed('all pods deleted');
  });
});
