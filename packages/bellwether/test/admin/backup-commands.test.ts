import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { lastZxid, replacementOf, ReplacementSteps } from '@bellwether/coordination';
import { JuteWriter, OpCode, Permission, writeSetAclRequest } from '@bellwether/protocol';
import { describe, expect, it, vi } from 'vitest';
import type { BackupContent } from '../../src/zookeeper/backup-format/backup-content.ts';
import { BackupReader } from '../../src/zookeeper/backup-format/backup-reader.ts';
import { BACKUP_LIMITS } from '../../src/zookeeper/backup-format/limits.ts';
import { digestId } from '../../src/zookeeper/connections/digest-scheme.ts';
import { poll } from '../interop/poll.ts';
import {
  beginRestore,
  postRestore,
  SAMPLE_ZXID,
  sampleBackup,
  startWithAdmin,
} from '../moving/backup-support.ts';
import type { TestServer } from '../server/support/test-server.ts';
import { scratchDirectory } from '../support/scratch.ts';

const BACKUP = sampleBackup(2_000);
const HALF = BACKUP.subarray(0, 200_000);
const RESTORED_AT = 107 * 2 ** 32;

const get = (url: string, authorization = 'ip'): Promise<Response> =>
  fetch(url, { headers: { authorization } });
const seen = (isSo: () => boolean): Promise<true> =>
  poll(String(isSo), 15_000, () => Promise.resolve(isSo() || undefined));
const isStaged = ({ server }: TestServer): boolean =>
  replacementOf(server.coordinator).id !== undefined;

describe('the admin command snapshot', () => {
  it("streams the state with ZooKeeper's headers", async () => {
    const { server, url } = await startWithAdmin();
    await (await server.client()).create('/größe', 'x', 1);
    const response = await get(`${url}/snap`);
    const bytes = new Uint8Array(await response.arrayBuffer());
    expect(Object.fromEntries(response.headers)).toMatchObject({
      'content-type': 'application/octet-stream',
      last_zxid: '0x3',
      snapshot_size: String(bytes.length),
    });
    const reader = new BackupReader('it');
    reader.feed(bytes);
    const counts = { znodes: 5, sessions: 1, ephemerals: 1 };
    expect(reader.end()).toMatchObject({ zxid: 3, ...counts, digest: 'matches' });
  });

  it('keeps the newest snapshot in the data directory when streaming is off', async () => {
    const dataDir = scratchDirectory();
    const { server, url } = await startWithAdmin({}, { dataDir });
    await (await get(`${url}/snapshot?streaming=false`)).json();
    await server.client();
    const answer = await (await get(`${url}/snapshot?streaming=false`)).json();
    expect(answer).toMatchObject({ command: 'snapshot', error: null });
    expect(readdirSync(join(dataDir, 'backup'))).toEqual(['snapshot.2']);
  });

  it('works as soon as the node serves, before its status says so', async () => {
    const { server, url } = await startWithAdmin();
    const { status } = server.consensus;
    const stale = { ...status, leadership: { ...status.leadership, isServing: false } };
    vi.spyOn(server.consensus, 'status', 'get').mockReturnValue(stale);
    const response = await get(`${url}/snapshot`);
    await response.arrayBuffer();
    expect(response.status).toBe(200);
  });

  it('returns no state that a leader has not confirmed', async () => {
    const { server, url } = await startWithAdmin();
    server.consensus.hold();
    const asked = vi.spyOn(server.consensus, 'readIndex');
    const response = get(`${url}/snapshot`);
    await seen(() => asked.mock.calls.length > 0);
    server.pass(BACKUP_LIMITS.leaderMsMax);
    expect((await response).status).toBe(503);
  });
});

describe('the permissions for backup and restore', () => {
  it('are all five permissions on the root', async () => {
    const { server, url } = await startWithAdmin();
    const acls = [
      { perms: 31, scheme: 'digest', id: digestId('root:gehëim', 'SHA1') },
      { perms: 31 - Permission.delete, scheme: 'world', id: 'anyone' },
    ];
    const client = await server.client();
    await client.send(OpCode.setACL, (to) =>
      writeSetAclRequest(to, { path: '/', acls, version: -1 }),
    );
    const asUtf8 = Buffer.from('digest root:gehëim').toString('latin1');
    for (const [Authorization, status] of [
      ['', 401],
      ['digest', 401],
      ['x509', 401],
      ['ip', 403],
      ['digest root:wrong', 403],
      ['digest root:gehëim', 200],
      [asUtf8, 200],
    ] as const) {
      const response = await get(`${url}/snapshot`, Authorization);
      await response.arrayBuffer();
      const answer = await postRestore(url, Buffer.alloc(0), 'check=true', { Authorization });
      expect([response.status, answer['status']], Authorization).toEqual([status, status]);
    }
    expect(server.lines.join('')).not.toContain('root:');
  });

  it.each([
    [{}, 'db1.example', 403],
    [{ changes: 'anywhere' }, 'db1.example', 403],
    [{ restore: 'anywhere' }, 'db1.example', 200],
    [{ restore: 'nowhere' }, 'localhost', 503],
    [{ changes: 'nowhere' }, 'localhost', 503],
  ] as const)('with %o, under the name %s: %i', async (admin, host, status) => {
    const { url } = await startWithAdmin(admin);
    expect(await postRestore(url, BACKUP, '', { host })).toMatchObject({ status });
  });
});

describe('the admin command restore', () => {
  it('ends sessions, and serves a client whose zxid is newer than the backup', async () => {
    const { server, url } = await startWithAdmin();
    await (await server.client()).create('/present');
    expect(await postRestore(url, BACKUP)).toEqual({
      status: 200,
      command: 'restore',
      error: null,
      last_zxid: SAMPLE_ZXID,
      restored_at_zxid: RESTORED_AT,
      sessions_ended: 1,
    });
    await seen(() => server.server.load().connections === 0);
    const client = await server.client({ lastZxidSeen: SAMPLE_ZXID + 50 * 2 ** 32 });
    const replies = await Promise.all([
      client.create('/present'),
      client.getData('/p1/n1999'),
      client.getChildren('/p1'),
      client.sync('/'),
    ]);
    for (const reply of [...replies, await client.exists('/'), await client.ping()]) {
      expect(reply).toMatchObject({ error: 0, zxid: RESTORED_AT + 2 });
    }
    await postRestore(url, BACKUP);
    expect(lastZxid(server.server.coordinator)).toBe(RESTORED_AT + 2 ** 32);
    await postRestore(url, BACKUP, 'above=0x50000000001');
    expect(lastZxid(server.server.coordinator)).toBe(0x501_0000_0000);
  });

  it.each([
    ['nothing', Buffer.alloc(0), /ends before its first record/],
    ['text', Buffer.alloc(300_000, 'text'), /not a snapshot/],
    ['half a backup', HALF, /ends within its znodes \(offset \d+/],
    ['a wrong byte', Buffer.from(BACKUP.with(BACKUP.lastIndexOf('xxxx'), 0)), /checksum/],
  ])('refuses %s and keeps nothing of it', async (_what, body, why) => {
    const { server, url } = await startWithAdmin();
    const error = expect.stringMatching(why);
    expect(await postRestore(url, body)).toMatchObject({ status: 400, error });
    server.consensus.flush();
    expect([server.server.coordinator.znodeCount, isStaged(server)]).toEqual([4, false]);
  });

  it('runs one restore at a time, and abandons one whose sender has disconnected', async () => {
    const { server, url } = await startWithAdmin();
    const { body } = beginRestore(url);
    body.write(HALF);
    await seen(() => isStaged(server));
    expect(await postRestore(url, BACKUP)).toMatchObject({ status: 429 });
    body.destroy();
    await seen(() => !isStaged(server));
    expect(await postRestore(url, BACKUP)).toMatchObject({ status: 200 });
  });

  it('runs beside a scheduled backup, which keeps the earlier tree', async () => {
    const { server, url } = await startWithAdmin();
    await (await server.client()).create('/earlier', 'x');
    const { backups } = server.server;
    const reader = new BackupReader('it');
    const takeLater = async ({ chunks }: BackupContent): Promise<void> => {
      const response = await get(`${url}/snapshot`);
      await response.arrayBuffer();
      expect(response.status).toBe(200);
      await backups.checkMayDestroy([]);
      expect(await postRestore(url, BACKUP)).toMatchObject({ status: 200 });
      for await (const chunk of chunks) reader.feed(chunk);
    };
    await backups.backUp([], takeLater, 'schedule');
    expect(reader.end()).toMatchObject({ znodes: 5, sessions: 1, digest: 'matches' });
    expect(server.server.coordinator.znodeCount).toBeGreaterThan(2_000);
  });

  it("yields to another node's restore, which the leader aborts if it stalls", async () => {
    const { server, url } = await startWithAdmin();
    const { body, answer } = beginRestore(url);
    body.write(HALF);
    await seen(() => isStaged(server));
    server.consensus.commitForeign(new ReplacementSteps(1).begin(), 2);
    body.end(BACKUP.subarray(HALF.length));
    expect(await answer).toMatchObject({ status: 409 });
    server.consensus.flush();
    expect(isStaged(server)).toBe(true);
    server.pass(BACKUP_LIMITS.abandonedAfterMs + 100);
    server.consensus.flush();
    expect(isStaged(server)).toBe(false);
  });

  it('does not report failure while the last step may still commit', async () => {
    const { server, url } = await startWithAdmin();
    const { consensus } = server;
    const propose = consensus.propose.bind(consensus);
    const commitStep = new ReplacementSteps(1).commit(0)[1];
    vi.spyOn(consensus, 'propose').mockImplementation((step) => {
      if (step[1] === commitStep) consensus.hold();
      return propose(step);
    });
    const answer = postRestore(url, BACKUP);
    await seen(() => consensus.proposed.at(-1)?.[1] === commitStep);
    server.pass(BACKUP_LIMITS.leaderMsMax);
    expect(await answer).toMatchObject({ status: 504 });
    consensus.flush();
    expect(lastZxid(server.server.coordinator)).toBeGreaterThanOrEqual(RESTORED_AT);
  });
});

describe('a restore with another member', () => {
  async function start(connected: boolean): ReturnType<typeof startWithAdmin> {
    const member = { role: 'voter', host: '127.0.0.1', port: 1, clientPort: undefined } as const;
    const started = await startWithAdmin({}, { members: [1, 2].map((id) => ({ ...member, id })) });
    started.server.consensus.peers = [{ nodeId: 2, address: '', connected, vitals: undefined }];
    return started;
  }

  it.each([
    [true, '', 'node 2 is too old'],
    [true, 'absent=2', 'node 2 is too old'],
    [false, '', 'node 2 is down'],
  ])('proposes nothing while it is silent (connected: %s, %s)', async (connected, query, why) => {
    const { server, url } = await start(connected);
    const sent = vi.spyOn(server.consensus, 'sendTo');
    const answer = postRestore(url, BACKUP, query);
    await seen(() => sent.mock.calls.length > 0);
    server.pass(BACKUP_LIMITS.featureCheckMsMax);
    expect(await answer).toMatchObject({ status: 409, error: expect.stringContaining(why) });
    expect(server.consensus.proposed).toEqual([]);
  });

  it('proceeds without a member that is down if the operator vouches for it', async () => {
    const { url } = await start(false);
    expect(await postRestore(url, BACKUP, 'absent=2')).toMatchObject({ status: 200 });
  });

  it.each([
    [1024, 200],
    [64.5, 507],
  ])('that has a heap of %d MiB: %i', async (heapMib, status) => {
    const { server, url } = await start(true);
    vi.spyOn(server.consensus, 'sendTo').mockImplementation((node, question) => {
      const answer = new JuteWriter();
      answer.writeInt(-21);
      answer.writeRaw(question.subarray(4));
      for (const bytes of [heapMib * 2 ** 20, 2 ** 32]) answer.writeLong(bytes);
      server.replica.onMessage(node, answer.view());
    });
    expect(await postRestore(url, BACKUP)).toMatchObject({ status });
  });
});

describe('the record of a replaced disk', () => {
  it('is deferred from before the first entry of a restore until after its last', async () => {
    const { server, url } = await startWithAdmin();
    const deferDiskRecords = vi.fn();
    const propose = vi.spyOn(Object.assign(server.consensus, { deferDiskRecords }), 'propose');
    expect(await postRestore(url, BACKUP)).toMatchObject({ status: 200 });
    expect(deferDiskRecords).toHaveBeenCalledBefore(propose);
    server.pass(BACKUP_LIMITS.idleMsMax + 100);
    expect(deferDiskRecords.mock.calls).toEqual([[true], [false]]);
  });
});
