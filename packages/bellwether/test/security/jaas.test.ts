import { describe, expect, test } from 'vitest';
import { Findings, formatFinding } from '../../src/config/findings.ts';
import { readJaasUsers } from '../../src/config/zoo-cfg/jaas-users.ts';

function usersIn(text: string, properties?: ReadonlyMap<string, string>) {
  const findings = new Findings();
  const users = readJaasUsers(text, 'jaas.conf', findings, { properties });
  return { users: Object.fromEntries(users), findings: findings.all.map(formatFinding) };
}

const DIGEST = 'org.apache.zookeeper.server.auth.DigestLoginModule';

describe('a JAAS file', () => {
  test('has the users of its section Server', () => {
    const { users, findings } = usersIn(`
      /* for servers */
      QuorumServer { ${DIGEST} required user_quorum="x"; };
      Server { // clients
          ${DIGEST} required
          user_super="adminsecret"  / one slash will do
          user_bob = "b\\"o\\\\b\\u\\141\\n{};=//"
          user_kafka=secret_1.a-b;
      };
      Client { ${DIGEST} REQUIRED username="bob" password="b"; };`);
    expect(findings).toEqual([]);
    expect(users).toEqual({ super: 'adminsecret', bob: 'b"o\\bua\n{};=//', kafka: 'secret_1.a-b' });
  });

  test('may name properties of the JVM', () => {
    const text = `Server { ${DIGEST} required user_a="1\${secret}2"; };`;
    expect(usersIn(text, new Map([['secret', 'xyz']])).users).toEqual({ a: '1xyz2' });
    expect(usersIn(text).findings).toEqual([
      'jaas.conf:1:1: a value refers to the undefined property secret: use a literal value, or set -Dsecret=...',
    ]);
  });

  test('with Kerberos is refused, with the two ways that work', () => {
    const module = 'com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true';
    const { users, findings } = usersIn(`Server {\n  ${module} keyTab="/etc/zk.keytab";\n};`);
    expect(users).toEqual({});
    expect(findings).toEqual([
      'jaas.conf:2:1: Kerberos is not supported: authenticate clients with TLS certificates ' +
        `(x509) or DIGEST-MD5 (${DIGEST})`,
    ]);
  });

  test.each([
    ['Server { a.B required; }', '1:1: expected ";", found the end of the file'],
    [
      `Server {\n${DIGEST} required\nuser_a="secret"\n};`,
      '4:1: expected an option or ";", found "}"',
    ],
    [`Server { ${DIGEST} required user_a "secret"; };`, '1:1: expected "=", found another word'],
    [`Server { ${DIGEST} user_a="secret"; };`, '1:1: expected "required", found another word'],
    [`Server { ${DIGEST} required user_a=@; };`, '1:1: expected a value in quotes, found "@"'],
  ])('with an error gives its position, and shows no password: %s', (text, expected) => {
    const { findings } = usersIn(text);
    expect(findings).toEqual([expect.stringContaining(`jaas.conf:${expected}`)]);
    expect(findings.join()).not.toContain('secret');
  });

  test('without the section, or with two of them, is refused', () => {
    expect(usersIn(`Client { ${DIGEST} required username="a"; };`).findings).toEqual([
      "jaas.conf:1:1: there is no section Server: the server's users belong there; the file has Client",
    ]);
    const section = `Server { ${DIGEST} required user_a="b"; };`;
    expect(usersIn(`${section}\n${section}`).findings).toEqual([
      'jaas.conf:2:1: there are two sections Server: merge them, or remove one',
    ]);
  });
});
