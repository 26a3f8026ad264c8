import { rmSync } from 'node:fs';
import { CertificateAuthority } from '@bellwether/testbed';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { NAMESPACE } from './control-plane.ts';
import { addSecret, HEADLESS, health, plane, release, runner } from './kubernetes.ts';
import { until, untilVoters, useKubernetes } from './kubernetes.ts';
import { objectIn, render } from './rendered.ts';
import { outputOf } from './tools.ts';
import { Witness } from './witness.ts';

useKubernetes();

const WITH_KEYS = 'tls.enabled=true,tls.existingSecret=keys';
const VALUES = [
  WITH_KEYS,
  'auth.existingSecret=login,auth.existingSecretKey=word',
  'persistence.dataLogDir.enabled=true,heapSize=512',
];

/** `health` in a pod gets an answer from each node itself. */
async function expectAllAt(port: number): Promise<void> {
  await untilVoters(3);
  const [, ...others] = (await health()).nodes.map(({ clients }) => clients);
  expect(others).toEqual([1, 2].map((id) => `zk-${id}.${HEADLESS}:${port}`));
}

async function uninstall(): Promise<void> {
  await outputOf(plane.helm('uninstall', 'zk', '--wait'));
  await until('no pod runs', () => runner.history.every(({ container }) => !container.isRunning));
  rmSync(runner.claims, { recursive: true });
}

describe('a TLS-only release', () => {
  let witness: Witness;
  afterAll(() => witness?.stop());

  it('has a hook that succeeds before the installation, where Argo CD runs it', async () => {
    const job = objectIn(render(...VALUES), 'Job', 'zk-members') as object;
    await plane.ask('POST', `/apis/batch/v1/namespaces/${NAMESPACE}/jobs`, job);
    await until('it has run', () => runner.history[0]?.container.isRunning === false);
    const { exitCode, output } = runner.pod('zk-members').container;
    expect([exitCode, output]).toEqual([0, 'no node is running: nothing to do\n']);
  });

  it('begins with one pod, and the names that the chart asks cert-manager for', async () => {
    const wish = objectIn(render('tls.enabled=true'), 'Certificate', 'zk');
    const authority = new CertificateAuthority();
    const ca = authority.certificate;
    const { key, cert } = authority.issue((wish as { spec: { dnsNames: string[] } }).spec.dnsNames);
    await addSecret('keys', { 'tls.key': key, 'tls.crt': cert, 'ca.crt': ca });
    await addSecret('login', { word: 'pass: "wörd" $(HOME)\n' });
    await outputOf(release(...VALUES, 'replicaCount=1'));
    await untilVoters(1);
    witness = await Witness.start(`${HEADLESS}:2281`, { tls: { ca, ...authority.issue(['app']) } });
  });

  it('grows to three', async () => {
    await outputOf(release('replicaCount=3'));
    await untilVoters(3);
    expect((await health()).plaintextLinks).toEqual([]);
    await witness.expectUnharmed('1 to 3 by TLS');
  });

  it('restarts pod by pod', async () => {
    const before = ['zk-0', 'zk-1', 'zk-2'].map((name) => runner.pod(name));
    await outputOf(release('maxClientCnxns=100'));
    await untilVoters(3);
    expect(before.map(({ preStop }) => preStop?.code)).toEqual([0, 0, 0]);
    expect(before[0]?.preStop?.output).toContain('transferred leadership to node 1');
    await witness.expectUnharmed('rolling restart by TLS');
  });

  it('shrinks to one', async () => {
    await outputOf(release('replicaCount=1'));
    await untilVoters(1);
    await witness.expectUnharmed('3 to 1 by TLS');
  });
});

describe('a release that began without TLS', () => {
  it('switches to it upgrade by upgrade', { timeout: 900_000 }, async () => {
    await uninstall();
    await outputOf(release('minReadySeconds=0'));
    await untilVoters(3);
    const witness = await Witness.start(HEADLESS);
    onTestFinished(() => witness.stop());
    await outputOf(release('auth.allowPlaintext=migrating'));
    await untilVoters(3);
    for (const peers of ['accepted', 'preferred', 'required,auth.allowPlaintext=false']) {
      await outputOf(release(WITH_KEYS, 'tls.clients=accepted', `tls.peers=${peers}`));
      await untilVoters(3);
      await witness.expectUnharmed(`TLS ${peers}`);
    }
    expect((await health()).plaintextLinks).toEqual([]);
  });
});

describe('a release that began with TLS only', () => {
  let witness: Witness;
  afterAll(() => witness?.stop());

  it('lets plaintext clients in by an upgrade', async () => {
    // Of three pods that are deleted together, one waits in its hook until the time is over.
    await outputOf(release('replicaCount=1'));
    await uninstall();
    await outputOf(release(WITH_KEYS, 'minReadySeconds=0'));
    await untilVoters(3);
    await outputOf(release('tls.clients=accepted'));
    await expectAllAt(2181);
  });

  it('lets them in by a rollback', async () => {
    await outputOf(release('tls.clients=required'));
    await expectAllAt(2281);
    await outputOf(plane.helm('rollback', 'zk', '--wait', '--timeout=4m'));
    await expectAllAt(2181);
    witness = await Witness.start(HEADLESS);
  });

  it.each([
    'tls.peers=preferred,auth.allowPlaintext=migrating',
    'tls.peers=accepted',
    'tls.enabled=false',
    'auth.allowPlaintext=false',
  ])('goes back to %s', async (value) => {
    await outputOf(release(value));
    await expectAllAt(2181);
    await witness.expectUnharmed(`back to ${value}`);
  });
});
