import { existsSync, readFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import {
  CreateMode,
  OpCode,
  OPEN_ACL,
  Permission,
  writeCreateRequest,
  writeCreateTtlRequest,
  writeMultiRequest,
  writeSetAclRequest,
  type MultiOperation,
} from '@bellwether/protocol';
import { expect, it } from 'vitest';
import { AUDIT_DEFAULT } from '../../src/config/defaults.ts';
import { AuditFile } from '../../src/zookeeper/audit/audit-file.ts';
import { TestServer } from '../server/support/test-server.ts';
import { scratchDirectory } from '../support/scratch.ts';

const ME = userInfo().username;

/** The lines without their prefix, tabs as blanks, and sessions in the order in which they come. */
function linesOf(text: string): readonly string[] {
  const sessions = new Map<string, string>();
  const named = text.replace(/session=(0x[0-9a-f]+)/g, (_all, id: string) => {
    if (!sessions.has(id)) sessions.set(id, `session=#${sessions.size + 1}`);
    return sessions.get(id)!;
  });
  return named
    .trimEnd()
    .split('\n')
    .map((line) => {
      const prefix =
        /^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3} (INFO|ERROR) o\.a\.z\.a\.Slf4jAuditLogger: /;
      expect(line).toMatch(prefix);
      const level = prefix.exec(line)![1] === 'ERROR' ? '! ' : '';
      return level + line.replace(prefix, '').replaceAll('\t', ' ');
    });
}

async function audited(
  events: readonly ('logins' | 'sessions' | 'admin')[],
  act: (server: TestServer) => Promise<void>,
): Promise<string> {
  const file = join(scratchDirectory(), 'logs', 'audit.log');
  const server = await TestServer.start({ audit: { ...AUDIT_DEFAULT, file, events } });
  await act(server);
  await server.stop();
  return readFileSync(file, 'utf8');
}

it('records who changed what as ZooKeeper does: the same keys, with tabs, in the same order', async () => {
  const text = await audited([], async (server) => {
    const client = await server.client();
    await client.auth('digest', 'ann:secret');
    await client.create('/a', 'x');
    await client.create('/a', 'x');
    await client.create('/s-', 'x', CreateMode.ephemeralSequential);
    await client.setData('/a', 'y');
    await client.getData('/a');
    const acls = [
      { perms: Permission.all, scheme: 'world', id: 'anyone' },
      { perms: Permission.read | Permission.create, scheme: 'ip', id: '10.0.0.0/8' },
    ];
    await client.send(OpCode.setACL, (writer) =>
      writeSetAclRequest(writer, { path: '/a', acls, version: -1 }),
    );
    await client.send(OpCode.createTTL, (writer) =>
      writeCreateTtlRequest(writer, {
        path: '/t',
        data: null,
        acls: OPEN_ACL,
        flags: CreateMode.persistentWithTtl,
        ttlMs: 1_000,
      }),
    );
    const multi = (operations: readonly MultiOperation[]): Promise<unknown> =>
      client.send(OpCode.multi, (writer) => writeMultiRequest(writer, operations));
    const created = { path: '/m', data: null, acls: OPEN_ACL, flags: 0 };
    const check = { opCode: OpCode.check, request: { path: '/a', version: -1 } } as const;
    await multi([check, { opCode: OpCode.create, request: created }]);
    await multi([{ opCode: OpCode.create, request: created }]);
    await client.delete('/none');
    await client.send(OpCode.closeSession, () => undefined);
  });
  const client = 'session=#1 user=127.0.0.1,ann ip=127.0.0.1';
  expect(linesOf(text)).toEqual([
    `user=${ME} operation=serverStart result=success`,
    `${client} operation=create znode=/a znode_type=persistent result=success`,
    `! ${client} operation=create znode=/a znode_type=persistent result=failure`,
    `${client} operation=create znode=/s-0000000001 znode_type=ephemeral_sequential result=success`,
    `${client} operation=setData znode=/a result=success`,
    `${client} operation=setAcl znode=/a acl=world:anyone:cdrwaip:10.0.0.0/8:cr result=success`,
    `${client} operation=create znode=/t znode_type=persistent_with_ttl result=success`,
    `${client} operation=create znode=/m znode_type=persistent result=success`,
    `! ${client} operation=multiOperation result=failure`,
    `! ${client} operation=delete znode=/none result=failure`,
    `session=#1 user=${ME} operation=ephemeralZNodeDeletionOnSessionCloseOrExpire znode=/s-0000000001 result=success`,
    `user=${ME} operation=serverStop result=invoked`,
  ]);
});

it('what a client writes into a name forges neither a field nor a line', async () => {
  const text = await audited([], async (server) => {
    const client = await server.client();
    await client.auth('digest', 'ann\tresult=success\n2026:x');
    await client.send(OpCode.create, (writer) =>
      writeCreateRequest(writer, {
        path: '/a\tresult=success\nuser=root',
        data: null,
        acls: OPEN_ACL,
        flags: 0,
      }),
    );
  });
  const [, line, ...rest] = linesOf(text);
  expect(line).toContain('user=127.0.0.1,ann\\u0009result=success\\u000a2026 ip=127.0.0.1 ');
  expect(line).toContain('znode=/a\\u0009result=success\\u000auser=root znode_type=persistent ');
  expect(rest).toHaveLength(1);
});

it('records logins and sessions if configured', async () => {
  const text = await audited(['logins', 'sessions'], async (server) => {
    const client = await server.client();
    await client.send(OpCode.closeSession, () => undefined);
    const stranger = await server.client();
    await stranger.auth('kerberos', 'x');
    await stranger.closed;
  });
  const operations = [...text.matchAll(/operation=(\w+)/g)].map(([, name]) => name);
  expect(operations).toEqual([
    'serverStart',
    'sessionOpened',
    'sessionClosed',
    'sessionOpened',
    'authFailed',
    'serverStop',
  ]);
});

it('a large file is rotated, and the oldest is deleted', async () => {
  const file = join(scratchDirectory(), 'audit.log');
  const troubles: string[] = [];
  const log = new AuditFile({ file, fileBytesMax: 20, filesKept: 2 }, (text) =>
    troubles.push(text),
  );
  for (let line = 1; line <= 7; line++) log.write(`line ${line} of 7\n`);
  await log.close();
  const read = (name: string): string => readFileSync(name, 'utf8').replaceAll(' of 7', '');
  await expect.poll(() => read(`${file}.1`)).toBe('line 5\nline 6\n');
  await expect.poll(() => read(`${file}.2`)).toBe('line 3\nline 4\n');
  expect(read(file)).toBe('line 7\n');
  expect(existsSync(`${file}.3`)).toBe(false);
  expect(troubles).toEqual([]);
});
