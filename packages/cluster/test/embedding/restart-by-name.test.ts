import { readdirSync } from 'node:fs';
import { Cluster, type RestoreSink } from '@bellwether/cluster';
import { findFreePorts, NameServer } from '@bellwether/testbed';
import { expect, it, onTestFinished, vi } from 'vitest';
import { temporaryDirectory } from '../support.ts';
import { Accounts, deposit } from './accounts.ts';

const HOST = 'node-1.bellwether.test';

/** Counts the commands that were applied to the empty state, before the snapshot replaced it. */
class WatchedAccounts extends Accounts {
  appliedBeforeRestore: number | undefined;

  override restore(): RestoreSink {
    this.appliedBeforeRestore = this.applied;
    return super.restore();
  }
}

it('restores its snapshot before it applies the log, however long its own name takes', async () => {
  const names = await NameServer.start();
  onTestFinished(() => names.close());
  names.addresses.set(HOST, ['127.0.0.1']);
  names.unreliability = { delayMsMin: 100, delayMsMax: 100, failureShare: 0 };
  vi.stubEnv('BELLWETHER_DNS', names.place);
  onTestFinished(() => void vi.unstubAllEnvs());
  const [port = 0] = await findFreePorts(1);
  const node = {
    id: 1,
    peers: [{ id: 1, host: HOST, port }],
    allowPlaintext: true,
    dataDir: temporaryDirectory(),
  };

  const retention = { snapshotAfterBytes: 10_000 };
  const first = await Cluster.start({ ...node, retention, stateMachine: new Accounts() });
  await first.propose({ kind: 'deposit', to: 'a', amount: 100, note: 'x'.repeat(10_000) });
  await expect.poll(() => readdirSync(node.dataDir).join()).toMatch(/snapshot-\w+\.state(,|$)/);
  for (let i = 0; i < 5; i += 1) await first.propose(deposit('a'));
  await first.stop();

  const accounts = new WatchedAccounts();
  const second = await Cluster.start({ ...node, stateMachine: accounts });
  onTestFinished(() => second.stop());
  await second.readBarrier();
  expect(accounts).toMatchObject({ appliedBeforeRestore: 0, applied: 5 });
  expect(accounts.balances.get('a')).toBe(105);
});
