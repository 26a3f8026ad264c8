import { describe, expect, it, vi } from 'vitest';
import { namedNodes } from '../../src/node/discovery/named-nodes.ts';
import { outcomeOf } from '../support/outcome.ts';
import { names, publish, SERVICE, useNameServer } from './records.ts';

useNameServer();

describe('the nodes behind a DNS name', () => {
  it.each([SERVICE, 'zk.test'])('are found by %s, and need unique ids', async (name) => {
    publish({ 'db10.test': '127.0.0.2', 'DB9.test': '127.0.0.3' });
    expect(await namedNodes(name, 2181)).toEqual([
      { id: 9, host: 'db9.test', port: 2181 },
      { id: 10, host: 'db10.test', port: 2181 },
    ]);
    publish({ 'db.test': '127.0.0.2' });
    await expect(namedNodes(name, 2181)).rejects.toThrow('db.test, which has no id');
    publish({ 'a1.test': '127.0.0.2', 'b1.test': '127.0.0.3' });
    await expect(namedNodes(name, 2181)).rejects.toThrow('node 1 twice');
  });

  it('are reported missing, with the reason', async () => {
    await expect(namedNodes(SERVICE, 2181)).rejects.toThrow('has no SRV records');
    names.addresses.set('zk.test', ['127.0.0.2']);
    await expect(namedNodes('zk.test', 2181)).rejects.toThrow('has no reverse record');
    vi.stubEnv('BELLWETHER_DNS', '127.0.0.1:0');
    await expect(namedNodes(SERVICE, 2181)).rejects.toThrow('BELLWETHER_DNS is "127.0.0.1:0"');
  });

  it('count as absent for --if-running only after a negative DNS answer', async () => {
    const args = [
      'scale',
      '3',
      '--address=db{id}.test:2888',
      `--server=${SERVICE}`,
      '--if-running',
    ];
    expect(await outcomeOf('members', ...args)).toMatchObject({ code: 0 });
    names.state = 'fails';
    expect(await outcomeOf('members', ...args)).toMatchObject({ code: 1, out: '' });
    expect(await outcomeOf('health', `--server=${SERVICE}`)).toMatchObject({ code: 2 });
  });
});
