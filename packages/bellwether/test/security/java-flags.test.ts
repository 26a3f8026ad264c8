import { describe, expect, test } from 'vitest';
import { Findings, formatFinding } from '../../src/config/findings.ts';
import {
  jaasFileIn,
  type JavaEnvironment,
  readJavaFlags,
  zooKeysIn,
} from '../../src/config/zoo-cfg/java-flags.ts';

function flagsOf(variables: JavaEnvironment['variables'], text?: string) {
  const findings = new Findings();
  const javaEnv = text === undefined ? undefined : { file: '/conf/java.env', text };
  const properties = readJavaFlags({ variables, javaEnv }, findings);
  const values = Object.fromEntries(properties.map(({ key, value }) => [key, value]));
  return { properties, values, findings: findings.all.map(formatFinding) };
}

describe('properties of the JVM', () => {
  test('come from both variables; the last of a name wins', () => {
    const { properties, values } = flagsOf({
      SERVER_JVMFLAGS: '-Xmx1g -Da=1 -Dzookeeper.ssl.keyStore.location=/a.jks',
      JVMFLAGS: ' -Da=2  -Dempty -Djava.security.auth.login.config=/etc/zk/jaas.conf',
    });
    expect(values).toEqual({
      a: '2',
      empty: '',
      'zookeeper.ssl.keyStore.location': '/a.jks',
      'java.security.auth.login.config': '/etc/zk/jaas.conf',
    });
    expect(zooKeysIn(properties)).toEqual([
      expect.objectContaining({ key: 'ssl.keyStore.location', value: '/a.jks' }),
    ]);
    expect(jaasFileIn(properties)).toBe('/etc/zk/jaas.conf');
  });

  test.each(['=/x', 'file:/x', '=file:///x'])('the JAAS file may be written as %s', (value) => {
    const { properties } = flagsOf({ JVMFLAGS: `-Djava.security.auth.login.config=${value}` });
    expect(jaasFileIn(properties)).toBe('/x');
  });

  test('java.env adds to the variables, or replaces them', () => {
    const text = `#!/bin/sh
# export JVMFLAGS="-Dno=1"
export JAVA_HOME=/usr/lib/jvm  # a comment
SECRETS='/run/secrets'; BOTH="$SECRETS/x"
export SERVER_JVMFLAGS="-Dold=1"
SERVER_JVMFLAGS="-Dzookeeper.a=\${BOTH} \\
  -Dconf=$ZOOCFGDIR/jaas.conf"
export JVMFLAGS="$JVMFLAGS -Db=2" OTHER=-Dc=3
JVMFLAGS+=" -Dd='4'"
`;
    const { values, properties, findings } = flagsOf({ JVMFLAGS: '-Denv=1' }, text);
    expect(findings).toEqual([]);
    expect(values).toEqual({
      'zookeeper.a': '/run/secrets/x',
      conf: '/conf/jaas.conf',
      env: '1',
      b: '2',
      d: "'4'",
    });
    expect(properties[0]?.place).toEqual({ file: '/conf/java.env', line: 6, column: 1 });
  });

  test('values that need a shell are skipped, with a warning', () => {
    const text = `JVMFLAGS="-Da=$(cat /etc/secret)"
if [ -f /etc/x ]; then
  JVMFLAGS="-Db=1"
fi
JVMFLAGS="-Dc=\`id\`"
test -f x && export JVMFLAGS="-Dd=1"
HOST=$(hostname)
`;
    const { values, findings } = flagsOf({ JVMFLAGS: '-Denv=1' }, text);
    expect(values).toEqual({ env: '1' });
    const sentence = (line: number): string =>
      `/conf/java.env:${line}:1: this value of JVMFLAGS cannot be determined without a shell: ` +
      'write JVMFLAGS="..." without conditions and commands, or put the settings in zoo.cfg';
    expect(findings).toEqual([1, 3, 5, 6].map(sentence));
  });
});
