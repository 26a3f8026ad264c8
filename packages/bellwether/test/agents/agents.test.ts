import type { ProgressStatus } from '@bellwether/raft';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { SERVER_COMMANDS } from '../../src/zookeeper/admin/server-commands.ts';
import { exchange } from '../server/support/test-client.ts';
import { TestServer } from '../server/support/test-server.ts';
import { READING_RULES, ZABBIX_VALUES } from './reading-rules.ts';

const progress = (nodeId: number): ProgressStatus => ({
  nodeId,
  match: 3,
  next: 4,
  state: 'replicate',
  recentlyActive: true,
  isLearner: false,
});

describe.each(['standalone', 'leader'] as const)('a server that is %s', (role) => {
  let server: TestServer;
  beforeEach(async () => {
    server = await TestServer.start();
    if (role === 'leader') {
      const membership = { voters: [1, 2, 3], votersOutgoing: [], learners: [] };
      server.consensus.raft = { membership, progress: [1, 2, 3].map(progress) };
    }
    const client = await server.client();
    await client.create('/a', 'x');
  });
  afterEach(() => server.stop());

  it.each(READING_RULES)('is read by $agent, which asks $asks', async (rule) => {
    const answer = await exchange(server.port, Buffer.from(rule.asks));
    const lines = answer.replace(/\n$/, '').split('\n');
    const { everyLine, listed, begins = [], whole = [], numbers = [], ofLeader = [] } = rule;
    if (everyLine !== undefined) {
      expect(lines.filter((line) => !everyLine.test(line))).toEqual([]);
    }
    const inOrder = lines.filter((line) => listed?.test(line) !== true);
    for (const [at, line] of begins.entries()) expect(inOrder[at]).toMatch(line);
    expect(inOrder.length < lines.length).toBe(listed !== undefined);
    const values = new Map(lines.map((line) => line.split('\t') as [string, string]));
    const mustBeWhole = [...whole, ...(role === 'leader' ? ofLeader : [])];
    expect(mustBeWhole.filter((name) => !/^-?\d+$/.test(values.get(name) ?? ''))).toEqual([]);
    expect(numbers.filter((name) => !Number.isFinite(Number(values.get(name))))).toEqual([]);
  });

  it('is read by Zabbix, which asks the admin server', () => {
    const ask = (name: string) =>
      SERVER_COMMANDS.find(({ names }) => names[0] === name)!.run(
        server.server.inspection,
        new URLSearchParams(),
        undefined,
      );
    const monitor = ask('monitor');
    expect(monitor['version']).toMatch(/^[0-9.]+/);
    expect(monitor['server_state']).toBe(role);
    expect(ZABBIX_VALUES.filter((name) => typeof monitor[name] !== 'number')).toEqual([]);
    const { connections, secure_connections: secure } = ask('connections');
    expect(connections).toContainEqual(
      expect.objectContaining({ remote_socket_address: expect.stringContaining('127.0.0.1:') }),
    );
    expect(secure).toEqual([]);
  });
});
