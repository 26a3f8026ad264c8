import { join } from 'node:path';
import { ClusterHost, jsonCodec, jsonRestore, jsonSnapshot } from '@bellwether/cluster';
import type { Cluster, ConsensusMember, HostOptions, StateMachine } from '@bellwether/cluster';
import { findFreePorts } from '@bellwether/testbed';
import { onTestFinished } from 'vitest';
import { temporaryDirectory } from '../support.ts';

export type Counter = Cluster<number, number, undefined, number>;

/** It throws when it is given -1. */
export function counter(): StateMachine<number, number, undefined, number> {
  let count = 0;
  return {
    codec: jsonCodec(),
    apply: (amount) => {
      if (amount === -1) throw new Error('a bug');
      return (count += amount);
    },
    query: () => count,
    snapshot: () => jsonSnapshot(count),
    restore: () => jsonRestore<number>((state) => (count = state)),
  };
}

export const counterOn = (host: ClusterHost, name: string): Promise<Counter> => host.group(name);

export interface Site {
  readonly directory: string;
  /** The initial members, and one node that may join. */
  readonly peers: readonly ConsensusMember[];
  readonly start: (id: number, more?: Partial<HostOptions>) => Promise<ClusterHost>;
}

/** Hosts that are started here are stopped when the test ends. */
export async function site(
  founders: number,
  options: Partial<HostOptions> = { stateMachineFor: counter },
): Promise<Site> {
  const directory = temporaryDirectory();
  const ports = await findFreePorts(founders + 1);
  const peers = ports.map((port, at) => ({ id: at + 1, host: '127.0.0.1', port }));
  const start = async (id: number, more: Partial<HostOptions> = {}): Promise<ClusterHost> => {
    const host = await ClusterHost.start({
      id,
      peers: peers.slice(0, Math.max(id, founders)),
      start: id > founders ? 'joins' : 'founds',
      dataDir: join(directory, String(id)),
      retention: { snapshotAfterBytes: 2000, entriesKept: 0, segmentBytes: 65_536 },
      ...options,
      ...more,
    });
    onTestFinished(() => host.stop());
    return host;
  };
  return { directory, peers, start };
}
