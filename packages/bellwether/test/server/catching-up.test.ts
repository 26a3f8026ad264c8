import { expect, onTestFinished, test } from 'vitest';
import { askWord } from '../../src/remote/ask-word.ts';
import { TestServer } from './support/test-server.ts';

test('a node reports a mode only once it has caught up, after a start or an isolation', async () => {
  const server = await TestServer.startLeaderless();
  onTestFinished(() => server.stop());
  const { consensus, port, replica } = server;
  const srvr = (): Promise<string> => askWord({ host: '127.0.0.1', port }, 'srvr', 10_000);
  consensus.raft = { membership: { voters: [1, 2, 3], votersOutgoing: [], learners: [] } };
  consensus.hold();
  for (const awayMs of [0, 60_000]) {
    consensus.follow(0);
    server.pass(awayMs);
    consensus.follow(2);
    expect(await srvr()).toContain('not currently serving');
    expect(replica.view()).toMatchObject({ mode: null, isCatchingUp: true });
    consensus.flush();
    expect(await srvr()).toContain('Mode: follower');
    consensus.follow(3);
    expect(await srvr()).toContain('Mode: follower');
  }
});

test('a backup that waits to catch up ends when its group is closed', async () => {
  const server = await TestServer.start();
  server.consensus.hold();
  const outcome = server.server.backups.backUp([], () => Promise.resolve()).catch(String);
  await server.stop();
  expect(await outcome).toContain('the group has been closed');
});
