import { once } from 'node:events';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import {
  ErrorCode,
  OpCode,
  writeReconfigRequest,
  writeSetAclRequest,
  type ReconfigRequest,
} from '@bellwether/protocol';
import { describe, expect, it, onTestFinished } from 'vitest';
import { membersAskedFor } from '../../src/zookeeper/members/reconfig-request.ts';
import { memberConfigOf, serverLine } from '../../src/node/members/member-note.ts';
import { dataOf, type Reply, type TestClient } from './support/test-client.ts';
import { TestServer } from './support/test-server.ts';

const SUPER = 'super:D/InIHSb7yEEbrWz8b9l71RjZJU=';
const CONFIG = '/zookeeper/config';

/** As ZooKeeper shows them; node 1 is this one. */
const lineOf = (id: number, role = 'participant'): string =>
  `server.${id}=10.0.0.${id}:2888:3888:${role};0.0.0.0:2181`;

const wish = (request: Partial<ReconfigRequest>): ReconfigRequest => ({
  joiningServers: null,
  leavingServers: null,
  newMembers: null,
  curConfigId: -1,
  ...request,
});

function reconfig(client: TestClient, request: Partial<ReconfigRequest>): Promise<Reply> {
  return client.send(OpCode.reconfig, (writer) => writeReconfigRequest(writer, wish(request)));
}

function membersOf(...lines: string[]) {
  const reading = membersAskedFor(wish({ newMembers: lines.join(',') }), []);
  if ('members' in reading) return reading.members;
  throw new Error(reading.error);
}

async function started(settings: Parameters<typeof TestServer.start>[0] = {}) {
  const digest = { algorithm: 'SHA1' as const, superUser: SUPER };
  const server = await TestServer.start({ digest, ...settings });
  onTestFinished(() => server.stop());
  server.consensus.found(membersOf(lineOf(1), lineOf(2), lineOf(3)));
  const client = await server.client();
  const admin = await server.client();
  await admin.auth('digest', 'super:test');
  return { server, client, admin };
}

const versionIn = (data: string): number => parseInt(/version=(.*)$/.exec(data)?.[1] ?? '', 16);

describe('/zookeeper/config', () => {
  it('lists the initial members from the first entry on', async () => {
    const { client } = await started();
    const { data, stat } = dataOf(await client.getData(CONFIG));
    expect(data).toBe([lineOf(1), lineOf(2), lineOf(3), 'version=0'].join('\n'));
    expect(stat).toMatchObject({ version: -1, mzxid: 0, aversion: -1 });
  });

  it('is writable only by reconfig', async () => {
    const { client } = await started();
    expect(await client.setData(CONFIG, 'x')).toMatchObject({ error: ErrorCode.noAuth });
  });
});

describe('reconfig', () => {
  it('adds and removes members, and replies with the new configuration', async () => {
    const { admin } = await started();
    const added = dataOf(await reconfig(admin, { joiningServers: lineOf(4, 'observer') }));
    expect(added.data).toContain(lineOf(4, 'observer'));
    expect(added.stat).toMatchObject({ version: -1, mzxid: versionIn(added.data) });
    const removed = dataOf(await reconfig(admin, { leavingServers: '4,3' }));
    expect(removed.data.split('\n').slice(0, -1)).toEqual([lineOf(1), lineOf(2)]);
    expect(versionIn(removed.data)).toBeGreaterThan(versionIn(added.data));
  });

  it('removes the receiving node, which replies before it disconnects its clients', async () => {
    const { admin, client, server } = await started();
    const before = dataOf(await admin.getData(CONFIG));
    const asked = reconfig(admin, { leavingServers: '1' });
    while (server.consensus.status.isMember) await new Promise(setImmediate);
    server.pass(100);
    const reply = await asked;
    const { data, stat } = dataOf(reply);
    expect(data.split('\n').slice(0, -1)).toEqual([lineOf(2), lineOf(3)]);
    expect(stat.mzxid).toBeGreaterThan(before.stat.mzxid);
    expect(reply.zxid).toBe(stat.mzxid);
    await client.closed;
    server.pass(100);
    await admin.closed;
  });

  it('leaves a removed node able to answer a slow health check', async () => {
    const { admin, server } = await started();
    const check = connect(server.port, '127.0.0.1');
    await once(check, 'connect');
    const answer = text(check);
    await reconfig(admin, { leavingServers: '1' });
    server.pass(100);
    await admin.closed;
    check.write('ruok');
    expect(await answer).toBe('imok');
  });

  it('accepts a complete new member list', async () => {
    const { admin } = await started();
    const newMembers = [lineOf(1), lineOf(7)].join(',');
    const { data } = dataOf(await reconfig(admin, { newMembers }));
    expect(data.split('\n').slice(0, -1)).toEqual([lineOf(1), lineOf(7)]);
  });

  it('fires watches on the configuration before it replies', async () => {
    const { admin } = await started();
    await admin.getData(CONFIG, true);
    await reconfig(admin, { leavingServers: '3' });
    expect(admin.events).toMatchObject([{ path: CONFIG }]);
    expect(admin.arrived.at(-1)).not.toHaveProperty('path');
  });

  it('keeps its place among the requests of its client', async () => {
    const { admin, server } = await started();
    server.consensus.hold();
    const replies = [
      admin.create('/a'),
      reconfig(admin, { leavingServers: '3' }),
      admin.getData(CONFIG),
      admin.create('/b'),
    ];
    server.consensus.release();
    const [, changed, read, last] = await Promise.all(replies);
    if (changed === undefined || read === undefined) throw new Error('they were answered');
    expect(dataOf(changed).data).toBe(dataOf(read).data);
    expect(last?.zxid).toBeGreaterThan(changed.zxid);
  });

  it('retries after a concurrent change if no version was given', async () => {
    const { admin, server } = await started();
    const other = await server.client();
    await other.auth('digest', 'super:test');
    const both = await Promise.all([
      reconfig(admin, { leavingServers: '3' }),
      reconfig(other, { joiningServers: lineOf(4, 'observer') }),
    ]);
    expect(both.map(({ error }) => error)).toEqual([0, 0]);
    const { data } = dataOf(await admin.getData(CONFIG));
    expect(data.split('\n').slice(0, -1)).toEqual([lineOf(1), lineOf(2), lineOf(4, 'observer')]);
  });

  it('accepts a joining server given only by its id', async () => {
    const { admin } = await started();
    const joiningServers = lineOf(4).replace('server.', '');
    expect(await reconfig(admin, { joiningServers })).toMatchObject({ error: ErrorCode.ok });
    expect(dataOf(await admin.getData(CONFIG)).data).toContain(lineOf(4));
  });

  it.each<[string, Partial<ReconfigRequest>, number]>([
    ['another version', { leavingServers: '3', curConfigId: 99 }, ErrorCode.badVersion],
    ['no server line', { joiningServers: 'server.4=foo' }, ErrorCode.badArguments],
    ['no client port', { joiningServers: 'server.4=h:1:2:participant' }, ErrorCode.badArguments],
    ['a role of its own', { joiningServers: 'server.4=h:1:2:king;3' }, ErrorCode.badArguments],
    ['a list without voters', { newMembers: '' }, ErrorCode.badArguments],
    ['that all leave', { leavingServers: '1,2,3' }, ErrorCode.badArguments],
    ['an id of letters', { leavingServers: 'three' }, ErrorCode.badArguments],
  ])('refuses %s', async (_name, request, error) => {
    const { admin } = await started();
    const before = dataOf(await admin.getData(CONFIG)).data;
    expect(await reconfig(admin, request)).toMatchObject({ error });
    expect(dataOf(await admin.getData(CONFIG)).data).toBe(before);
  });

  it('requires write permission on the configuration', async () => {
    const { client } = await started();
    const answer = await reconfig(client, { leavingServers: '3' });
    expect(answer).toMatchObject({ error: ErrorCode.noAuth });
  });

  it('hides the members from callers without read permission', async () => {
    const { admin, client } = await started();
    const mistake = { leavingServers: '1,2,3' };
    expect(await reconfig(client, mistake)).toMatchObject({ error: ErrorCode.badArguments });
    const acls = [{ perms: 31, scheme: 'digest', id: 'ann:hash' }];
    await admin.send(OpCode.setACL, (writer) =>
      writeSetAclRequest(writer, { path: CONFIG, acls, version: -1 }),
    );
    expect(await reconfig(client, mistake)).toMatchObject({ error: ErrorCode.noAuth });
    const version = { leavingServers: '3', curConfigId: 99 };
    expect(await reconfig(client, version)).toMatchObject({ error: ErrorCode.noAuth });
    expect(await reconfig(admin, mistake)).toMatchObject({ error: ErrorCode.badArguments });
  });

  it('is disabled by default', async () => {
    const { admin } = await started({ reconfig: 'refused' });
    const answer = await reconfig(admin, { leavingServers: '3' });
    expect(answer).toMatchObject({ error: ErrorCode.reconfigDisabled });
  });

  it('is malformed without all of its fields', async () => {
    const { admin } = await started();
    const answer = await admin.send(OpCode.reconfig, (writer) => writer.writeString('server.4'));
    expect(answer).toMatchObject({ error: ErrorCode.marshallingError });
  });

  it('takes effect even if the client disconnects before it commits', async () => {
    const { admin, server, client } = await started();
    server.consensus.hold();
    void reconfig(admin, { leavingServers: '3' });
    await client.ping();
    await admin.drop();
    server.consensus.release();
    expect(await client.create('/after')).toMatchObject({ error: ErrorCode.ok });
  });
});

describe('a server line', () => {
  it.each([
    'server.1=10.0.0.1:2888:3888:participant;0.0.0.0:2181',
    'server.4294967294=host.example:1:2:observer;10.1.1.1:3',
    'server.5=[2001:db8::1]:2888:3888:participant;[::]:2181',
  ])('round-trips through the log: %s', (line) => {
    expect(membersOf(line).map((member) => serverLine(memberConfigOf(member)))).toEqual([line]);
  });

  it('keeps the priority of the member that it replaces', () => {
    const [before] = membersOf(lineOf(3));
    if (before === undefined) throw new Error('it was read');
    const joining = wish({ joiningServers: lineOf(3, 'observer') });
    const reading = membersAskedFor(joining, [{ ...before, priority: 7 }]);
    expect(reading).toMatchObject({ members: [{ id: 3, role: 'learner', priority: 7 }] });
  });

  // The commands and the dashboard send such lines.
  it.each([
    ['a new member', ['1=a:28:38', '2=b:28:39'], '3=c:28:28', '3=c:28:38'],
    ['a member that moves', ['1=a:28:38', '2=b:28:39'], '2=c:28:28', '2=c:28:39'],
    ['a peer port that is an election port', ['1=a:28:38'], '2=c:38:38', '2=c:38:28'],
    ['a cluster without election ports', ['1=a:28:28', '2=b:28:38'], '3=c:29:29', '3=c:29:29'],
  ])('with equal ports does not change whether Curator can parse the list: %s', (...row) => {
    const [, current, asked, listed] = row;
    const whole = (line: string) => `server.${line}:participant;0.0.0.0:2181`;
    for (const request of [{ joiningServers: whole(asked) }, { newMembers: whole(asked) }]) {
      const reading = membersAskedFor(wish(request), membersOf(...current.map(whole)));
      const members = 'members' in reading ? reading.members : [];
      expect(members.map((it) => serverLine(memberConfigOf(it)))).toContain(whole(listed));
    }
  });

  it('with equal ports does not become the only server that Curator knows', () => {
    // As from a zoo.cfg whose `clientPort` is a key of its own.
    const line = 'server.2=b:28:28:participant;0.0.0.0:2181';
    const current = membersOf('server.1=a:28:38;2181').map((it) => ({ ...it, note: '38;' }));
    const reading = membersAskedFor(wish({ joiningServers: line }), current);
    const members = 'members' in reading ? reading.members : [];
    expect(members.map((it) => serverLine(memberConfigOf(it)))).toContain(line);
  });
});

it('a request cannot name server 0 by its node id', () => {
  const reading = membersAskedFor(wish({ newMembers: 'server.4294967295=a:1:2;3' }), []);
  expect(reading).toMatchObject({ error: 'id 4294967295 is reserved for server 0' });
});
