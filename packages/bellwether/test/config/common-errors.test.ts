import { join } from 'node:path';
import { titled, whyNoPosix } from '@bellwether/testbed';
import { describe, expect, test } from 'vitest';
import { ConfigError } from '../../src/config/findings.ts';
import { loadConfig } from '../../src/config/load-config.ts';
import { pathAdvice, templateIn } from '../../src/config/common-errors.ts';
import { scratchDirectory } from '../support/scratch.ts';

/** `line: what: advice` of every error in a file of this name. */
function validateScenario(name: string, text: string): readonly string[] {
  const file = join(scratchDirectory({ [name]: text }), name);
  try {
    loadConfig(file);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return error.findings.map(({ place, what, advice }) => `${place.line}: ${what}: ${advice}`);
  }
  throw new Error('the settings were accepted');
}

describe('an unfilled template placeholder', () => {
  test.each([
    ['${ZOO_PORT:-2181}', '${ZOO_PORT:-2181}'],
    ['/data/{{ .Values.name }}/x', '{{ .Values.name }}'],
    ['<%= @port %>', '<%= @port %>'],
    ['/data/$HOSTNAME', '$HOSTNAME'],
    ['%ZOO_HOME%/data', '%ZOO_HOME%'],
    ['@datadir@', undefined],
    ['@DATADIR@', '@DATADIR@'],
    ['/data/100%/a%b', undefined],
    ['super:D/InIHSb7yEEbrWz8b9l71RjZJU=', undefined],
  ])('in %s is %s', (text, left) => {
    expect(templateIn(text)).toBe(left);
  });

  test('is reported as the cause, once per line', () => {
    const put = 'fix the tool that generates this file';
    const text = `dataDir=\${DATA}
clientPort={{ port }}
{% for host in hosts %}
server.{{ loop.index }}={{ host }}:2888:3888
server.1=\${HOST}:2888:3888
server.2=b:2888:3888
`;
    expect(validateScenario('zoo.cfg', text)).toEqual([
      `1: dataDir is "\${DATA}": the placeholder \${DATA} was not filled in; ${put}`,
      `2: clientPort is "{{ port }}": the placeholder {{ port }} was not filled in; ${put}`,
      `3: this line has a template placeholder: the placeholder {% for host in hosts %} was not filled in; ${put}`,
      `4: this line has a template placeholder: the placeholder {{ loop.index }} was not filled in; ${put}`,
      `5: server.1=\${HOST}:2888:3888: the placeholder \${HOST} was not filled in; ${put}`,
    ]);
  });
});

describe('an unfilled template placeholder in YAML', () => {
  const put = 'fix the tool that generates this file';

  test('is reported as the cause, once per line', () => {
    const text = `nodeId: "\${ID}"
dataDir: /data/\${HOSTNAME}
peers:
  - { id: 1, host: "{{ host }}", port: 2888 }
sasl: { users: { ann: "pa\${ss}" } }
`;
    expect(validateScenario('node.yaml', text)).toEqual([
      `1: nodeId is "\${ID}": the placeholder \${ID} was not filled in; ${put}`,
      `2: dataDir is "/data/\${HOSTNAME}": the placeholder \${HOSTNAME} was not filled in; ${put}`,
      `4: peers[0].host is "{{ host }}": the placeholder {{ host }} was not filled in; ${put}`,
    ]);
  });

  test('is reported instead of the syntax error that it causes', () => {
    const text = 'nodeId: {{ id }} # {{ its id }}\n{%- if x %}\ndataDir: d\n';
    expect(validateScenario('node.yaml', text)).toEqual([
      `1: this line has a template placeholder: the placeholder {{ id }} was not filled in; ${put}`,
      `2: this line has a template placeholder: the placeholder {%- if x %} was not filled in; ${put}`,
    ]);
    expect(validateScenario('one.yaml', 'nodeId: {{ id }}\ndataDir: d\n')).toHaveLength(1);
  });
});

test('a comment after a value is not part of it', () => {
  const text = 'dataDir=/data # the data\nclientPort=2181 # for clients\n';
  expect(validateScenario('zoo.cfg', text)).toEqual([
    '1: dataDir is "/data # the data": a comment needs a line of its own',
    '2: clientPort is "2181 # for clients": a comment needs a line of its own',
  ]);
});

describe('a path', () => {
  test.each([
    ['C:\\data', /Windows path, but the system is linux/, undefined],
    ['C:/data', /Windows path, but the system is linux/, undefined],
    ['\\\\nas\\data', /Windows path, but the system is linux/, undefined],
    ['C:zookeeperdata', /Windows path, but the system is linux/, /backslashes were lost/],
    ['~/data', /only a shell/, /only a shell/],
    ['/data', undefined, undefined],
    ['data/c:x', undefined, undefined],
  ])('%s is accepted, or rejected with advice', (path, onLinux, onWindows) => {
    const expected = (slip?: RegExp): unknown => (slip ? expect.stringMatching(slip) : undefined);
    expect(pathAdvice(path, 'linux')).toEqual(expected(onLinux));
    expect(pathAdvice(path, 'win32')).toEqual(expected(onWindows));
  });

  const missing = whyNoPosix('POSIX paths');

  test.skipIf(missing !== undefined)(
    titled('for Windows is rejected instead of being created as a directory', missing),
    () => {
      const text = 'dataDir=C:\\\\zookeeper\\\\data\nclientPort=2181\n';
      expect(validateScenario('zoo.cfg', text)).toEqual([
        expect.stringMatching(/^1: dataDir is "C:\\zookeeper\\data": this is a Windows path/),
      ]);
      expect(validateScenario('node.yaml', 'nodeId: 1\ndataDir: C:/data\n')).toEqual([
        expect.stringMatching(/^2: dataDir is "C:\/data": this is a Windows path/),
      ]);
    },
  );
});
