import { describe, expect, it } from 'vitest';
import { ClientConnections } from '../../src/zookeeper/connections/client-connections.ts';
import type { Connection } from '../../src/zookeeper/connections/connection.ts';

/** A connection with this many unsent bytes. */
function withUnsent(unsentBytes: number): Connection {
  return { unsentBytes } as unknown as Connection;
}

function connectionsOf(...unsentBytes: readonly number[]) {
  const connections = new ClientConnections();
  const all = unsentBytes.map(withUnsent);
  for (const each of all) connections.add(each);
  return { connections, all };
}

describe('clients that do not read their replies', () => {
  it('are left alone while the total backlog is small', () => {
    expect(connectionsOf(40, 0, 60).connections.slowest(100)).toEqual([]);
  });

  it('are selected, largest backlog first, until the remaining backlog is small', () => {
    const { connections, all } = connectionsOf(10, 70, 0, 40, 30);
    expect(connections.slowest(100)).toEqual([all[1]]);
    expect(connections.slowest(60)).toEqual([all[1], all[3]]);
    expect(connections.slowest(0)).toEqual([all[1], all[3], all[4], all[0]]);
  });
});
