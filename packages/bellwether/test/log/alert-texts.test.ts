import type { Failover } from '@bellwether/cluster';
import { afterEach, describe, expect, it } from 'vitest';
import { completeConfig } from '../../src/config/complete-config.ts';
import { consensusLines } from '../../src/node/log/consensus-lines.ts';
import { logElection, logFatalError } from '../../src/node/log/zookeeper-lines.ts';
import { createLogger, type Logger } from '../../src/common/log/logger.ts';
import { TestServer } from '../server/support/test-server.ts';

/** The logged messages, without their fields. */
function messagesOf(use: (log: Logger) => void): string[] {
  const messages: string[] = [];
  const write = (line: string): void => {
    messages.push((JSON.parse(line) as { message: string }).message);
  };
  use(createLogger({ level: 'info', format: 'json' }, 'server', { write, nowMs: () => 0 }));
  return messages;
}

/** Existing alerts search for these texts, so they match ZooKeeper 3.9 exactly. */
describe('the texts that alerts search for', () => {
  let server: TestServer | undefined;
  afterEach(async () => {
    await server?.stop();
    server = undefined;
  });
  const lineWith = (event: string): string =>
    server?.lines.find((line) => line.includes(`event=${event}`)) ?? 'none';

  it('a session expires, and its client reconnects too late', async () => {
    server = await TestServer.start();
    const client = await server.client({ timeoutMs: 4_000 });
    client.socket.destroy();
    server.pass(20_000);
    while (server.server.coordinator.sessions.size > 0) await new Promise(setImmediate);
    expect(lineWith('sessionExpired')).toContain(
      'INFO  server: Expiring session 0x2, timeout of 4000ms exceeded event=',
    );
    const passwd = client.password;
    await server.client({ sessionId: 2, passwd }).catch(() => undefined);
    expect(lineWith('sessionInvalid')).toMatch(
      / Invalid session 0x2 for client \/127\.0\.0\.1:\d+, probably expired event=/,
    );
  });

  it('the per-address or total connection limit is reached', async () => {
    server = await TestServer.start({ limits: { connectionsPerAddressMax: 1 } });
    await server.client();
    await expect(server.client()).rejects.toThrow('closed');
    expect(lineWith('tooManyConnections')).toContain(
      'WARN  server: Too many connections from /127.0.0.1 - max is 1 address=127.0.0.1 ',
    );
    await server.stop();
    server = await TestServer.start({ limits: { connectionsMax: 1 } });
    await server.client();
    await expect(server.client()).rejects.toThrow('closed');
    expect(lineWith('tooManyConnectionsInAll')).toContain('Too many connections max allowed is 1 ');
  });

  it('a peer is unreachable, and a disk is slow', () => {
    const messages = messagesOf((log) => {
      const say = consensusLines(log, 1);
      const address = 'zk2.example:2888';
      say('', { event: 'peerUnreachable', peer: 2, address, reason: 'connect ECONNREFUSED' });
      say('', { event: 'slowFlush', ms: 1_480, bytes: 67_108_880 });
      say('lost node 2', { event: 'peerLost', peer: 2 });
    });
    expect(messages).toEqual([
      'Cannot open channel to 2 at election address zk2.example:2888',
      'fsync-ing the write ahead log in SyncThread:1 took 1480ms which will adversely effect ' +
        'operation latency. File size is 67108880 bytes',
      'lost node 2',
    ]);
  });

  it('another node leads', () => {
    const failover = { newLeaderId: 2, oldLeaderId: 1, totalMs: 8.6, cause: 'silence' } as Failover;
    const messages = messagesOf((log) => {
      logElection(log, failover, [1, 2, 3], 2);
      logElection(log, failover, [1, 2, 3], 3);
    });
    expect(messages).toEqual([
      'LEADING - LEADER ELECTION TOOK - 9 MS',
      'FOLLOWING - LEADER ELECTION TOOK - 9 MS',
    ]);
  });

  it('a node stops, because its disk is full', () => {
    const config = completeConfig({ nodeId: 1, dataDir: '/var/lib/bellwether', members: [] });
    const error = Object.assign(new Error('ENOSPC: no space left on device, write'), {
      code: 'ENOSPC',
      syscall: 'write',
    });
    expect(messagesOf((log) => logFatalError(log, error, config))).toEqual([
      'Severe unrecoverable error, from thread : SyncThread:1. ' +
        'The node stops, because continuing would not be safe',
    ]);
  });
});
