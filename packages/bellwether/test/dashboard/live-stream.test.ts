import { EventEmitter } from 'node:events';
import type { ServerResponse } from 'node:http';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { ClusterWatch } from '../../src/node/dashboard/cluster-watch.ts';
import { DASHBOARD_LIMITS } from '../../src/node/dashboard/limits.ts';
import { type LiveNode, LiveStream } from '../../src/node/dashboard/live-stream.ts';
import { serverHosting } from '../../src/zookeeper/dashboard/server-hosting.ts';
import { TestServer } from '../server/support/test-server.ts';

/** A page, and the leaders that were reported to it. */
class Viewer extends EventEmitter {
  readonly leaders: (number | null)[] = [];
  readonly writableLength = 0;

  writeHead(): void {}
  destroy(): void {}

  write(event: string | Buffer): void {
    const [, json] = /^event: node\ndata: (.*)$/m.exec(event.toString()) ?? [];
    if (json !== undefined) this.leaders.push((JSON.parse(json) as LiveNode).view.leader);
  }
}

describe('a leader change that the status reports a moment later', () => {
  let server: TestServer;
  let live: LiveStream;
  let catchUp: () => void;

  beforeEach(async () => {
    server = await TestServer.start();
    const { inspection } = server.server;
    vi.useFakeTimers();
    const cluster = new ClusterWatch((ms) => serverHosting().observe(inspection.replica, ms));
    live = new LiveStream(server.server, cluster, () => true);
    const status = inspection.status!;
    const former = { ...status, leadership: { ...status.leadership, leaderId: 3 } };
    const told = vi.spyOn(server.replica, 'status', 'get').mockReturnValue(former);
    catchUp = () => void told.mockReturnValue(status);
  });
  afterEach(async () => {
    live.close();
    vi.useRealTimers();
    vi.restoreAllMocks();
    await server.stop();
  });

  function look(): Viewer {
    const viewer = new Viewer();
    live.add(viewer as unknown as ServerResponse);
    return viewer;
  }

  function expectToldSoon(...viewers: readonly Viewer[]): void {
    catchUp();
    vi.advanceTimersByTime(DASHBOARD_LIMITS.changeUpdateMs[0]);
    for (const { leaders } of viewers) expect([leaders[0], leaders.at(-1)]).toEqual([3, 1]);
  }

  it('reaches an open page, and one that connects in that moment', () => {
    const early = look();
    vi.advanceTimersByTime(DASHBOARD_LIMITS.nodeEveryMs);
    server.replica.onLeadership({ role: 'leader', term: 2, leaderId: 1, isServing: true });
    expectToldSoon(early, look());
  });

  it('reaches the first page, which arrives from the lost leader in that moment', () => {
    server.replica.onLeadership({ role: 'leader', term: 2, leaderId: 1, isServing: true });
    expectToldSoon(look());
  });
});
