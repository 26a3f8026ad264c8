import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { backupStoppedNodes, recoverCluster, restoreBackup } from '@bellwether/cluster';
import type { ClusterHost } from '@bellwether/cluster';
import { describe, expect, it } from 'vitest';
import { site } from '../groups/hosts.ts';
import { append, appendUntilCompacted, cutPower, Ledger, ledgers } from './ledger.ts';
import { POLL, range, SHORT_LOG, stateOf, type LedgerCluster } from './ledger.ts';

describe('a durable state machine', () => {
  it('is backed up while it runs, and restored as a new cluster', async () => {
    const { start, root } = await ledgers(1);
    const node = await start(1);
    const end = await appendUntilCompacted([node], 0);
    const file = join(root, 'backup');
    node.ledger.hooks.snapshot = () => node.cluster.propose(0);
    await node.cluster.backup(file);
    expect(node.ledger.counts.openSnapshots).toBe(0);

    const restored = await ledgers(3);
    await restoreBackup(file, { to: [1, 2, 3].map(restored.dataDirOf) });
    const nodes = await restored.startThree();
    const last = await appendUntilCompacted(nodes, end);
    for (const { cluster } of nodes) expect(await cluster.read(undefined)).toEqual(range(0, last));
  });

  it('is recovered from the files and the log of one survivor', async () => {
    const { startThree, dataDirOf, root } = await ledgers(3);
    const nodes = await startThree();
    const end = await appendUntilCompacted(nodes, 0);
    await append(nodes[0].cluster, end, end + 5);
    for (const { cluster } of nodes) await cluster.stop();
    cutPower(dataDirOf(1));
    rmSync(stateOf(dataDirOf(2)), { recursive: true });
    const lacking = { from: [dataDirOf(2)], stateMachine: new Ledger() };
    await expect(backupStoppedNodes(join(root, 'backup'), lacking)).rejects.toThrow(
      'no directory has one',
    );

    const alone = await ledgers(1);
    const from = [dataDirOf(1)];
    const options = { from, to: alone.dataDirOf(1), inPlace: true, stateMachine: new Ledger() };
    const { originals } = await recoverCluster(options);
    expect(existsSync(stateOf(originals[0]!))).toBe(true);
    expect(existsSync(stateOf(dataDirOf(1)))).toBe(false);
    const { cluster } = await alone.start(1);
    expect(await cluster.read(undefined)).toEqual(range(0, end + 5));
  });
});

describe('a named group with a durable state machine', () => {
  const options = { stateMachineFor: () => new Ledger(), retention: SHORT_LOG };
  const groupOn = (host: ClusterHost, name = 'orders'): Promise<LedgerCluster> => host.group(name);

  it('catches up from a copy, restarts, is recovered, and is erased with the group', async () => {
    const { start, directory } = await site(3, options);
    const hosts = await Promise.all([1, 2, 3].map((id) => start(id)));
    const groups = await Promise.all(hosts.map((host) => groupOn(host)));
    await groups[2]!.readBarrier();
    await hosts[2]!.stop();
    let end = 0;
    while (groups.slice(0, 2).some(({ status }) => status.raft.firstIndex < 10)) {
      await groups[0]!.propose(end++);
    }
    hosts[2] = await start(3);
    expect(await (await groupOn(hosts[2])).read(undefined)).toEqual(range(0, end));
    await Promise.all(hosts.map((host) => host.stop()));

    const alone = await site(1, options);
    const from = [1, 2].map((id) => join(directory, String(id)));
    await recoverCluster({
      from,
      to: join(alone.directory, '1'),
      stateMachineFor: () => new Ledger(),
    });
    expect(await (await groupOn(await alone.start(1))).read(undefined)).toEqual(range(0, end));

    const [first] = await Promise.all([1, 2, 3].map((id) => start(id)));
    expect(await (await groupOn(first!)).read(undefined)).toEqual(range(0, end));
    await (await groupOn(first!, 'kept')).propose(0);
    await first!.removeGroup('orders');
    await expect
      .poll(() => readdirSync(join(directory, '1', 'durable-state')), POLL)
      .toEqual(['2']);
  });
});
