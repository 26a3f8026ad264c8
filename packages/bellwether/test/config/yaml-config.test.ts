import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { formatFinding, ConfigError } from '../../src/config/findings.ts';
import { loadConfig, type LoadedConfig } from '../../src/config/load-config.ts';
import { nodeIdOf } from '../../src/common/server-id.ts';
import { scratchDirectory } from '../support/scratch.ts';

const FULL = `
clusterId: orders
nodeId: 2
dataDir: data
client: { address: 127.0.0.1, port: 2182, readOnly: true, reconfig: true }
join: true
removeDeadAfterMs: 3600000
admin: { port: 9090, path: /ops, changes: nowhere }
digest: { algorithm: SHA-256, superUser: 'ann:gW+b8HZum3TwTstGfpl32bPArFr4tjcyRtV13gDSyK0=' }
sasl: { users: { ann: secret } }
peerListenAddress: 0.0.0.0
peers:
  - { id: 3, host: c.example, port: 2890, role: learner }
  - { id: 1, host: a.example, port: 2888, clientPort: 2181, priority: 3 }
  - { id: 2, host: "::1", port: 2889, clientPort: 2182 }
session: { timeoutMsMin: 2000, timeoutMsMax: 20000 }
limits:
  connectionsPerAddressMax: 0
  connectionsMax: 50
  frameBytesMax: 2000000
  outstandingMax: 2000
  watchesPerSessionMax: 0
  quotas: enforced
  containerCheckMs: 5000
  containerNeverUsedMsMax: 600000
timing: { tickMs: 20, heartbeatTicks: 2, electionTicksMin: 10, electionTicksSpread: 5, silenceMsMin: 90 }
fourLetterWords: [stat, ruok]
log: { level: debug, format: json }
`;

function load(text: string): LoadedConfig {
  return loadConfig(join(scratchDirectory({ 'node.yaml': text }), 'node.yaml'));
}

/** `line:column: what: advice` of every error. */
function errorsOf(text: string): string[] {
  const directory = scratchDirectory({ 'node.yaml': text });
  try {
    loadConfig(join(directory, 'node.yaml'));
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return error.findings.map((finding) =>
      formatFinding(finding).replace(`${join(directory, 'node.yaml')}:`, ''),
    );
  }
  throw new Error('the settings were accepted');
}

describe('a good file', () => {
  test('warns if only the plaintext port is bound to an address', () => {
    const node = 'nodeId: 1\ndataDir: data\nclient: { address: 127.0.0.1 }';
    const warningsOf = (clients: string) =>
      load(`${node}\ntls: { key: node.pem, ca: ca.pem, clients: { ${clients} } }`).warnings;
    expect(warningsOf('port: 2281')).toMatchObject([
      { advice: expect.stringContaining('tls.clients.address') },
    ]);
    expect(warningsOf('port: 2281, address: 0.0.0.0')).toEqual([]);
  });

  test('every setting reaches the node', () => {
    const { config, warnings } = load(FULL);
    expect(config).toEqual({
      clusterId: 'orders',
      nodeId: 2,
      dataDir: expect.stringMatching(/bellwether-test-\w+\/data$/) as string,
      client: { address: '127.0.0.1', port: 2182 },
      peerListen: { address: '0.0.0.0', port: 2889 },
      members: [
        { id: 1, role: 'voter', host: 'a.example', port: 2888, clientPort: 2181, priority: 3 },
        { id: 2, role: 'voter', host: '::1', port: 2889, clientPort: 2182 },
        { id: 3, role: 'learner', host: 'c.example', port: 2890, clientPort: undefined },
      ],
      session: { timeoutMsMin: 2000, timeoutMsMax: 20000 },
      start: 'joins',
      removeDeadAfterMs: 3_600_000,
      reconfig: 'allowed',
      readOnly: 'served',
      digest: {
        algorithm: 'SHA-256',
        superUser: 'ann:gW+b8HZum3TwTstGfpl32bPArFr4tjcyRtV13gDSyK0=',
      },
      saslUsers: new Map([['ann', 'secret']]),
      admin: { address: '127.0.0.1', port: 9090, commandPath: '/ops', changes: 'nowhere' },
      limits: {
        connectionsPerAddressMax: 0,
        connectionsMax: 50,
        frameBytesMax: 2_000_000,
        outstandingMax: 2_000,
        watchesPerSessionMax: 0,
        quotas: 'enforced',
        containerCheckMs: 5_000,
        containerNeverUsedMsMax: 600_000,
      },
      timing: {
        tickMs: 20,
        heartbeatTicks: 2,
        electionTicksMin: 10,
        electionTicksSpread: 5,
        silenceMsMin: 90,
        silenceMsMax: 800,
      },
      fourLetterWords: ['isro', 'ruok', 'stat'],
      log: { level: 'debug', format: 'json' },
    });
    expect(warnings.map((warning) => warning.what)).toEqual(['the cluster has 2 voters']);
  });

  test('the example in the documentation is valid', () => {
    const docs = readFileSync(
      new URL('../../../../docs/reference/configuration.md', import.meta.url),
      'utf8',
    );
    const example = /```yaml\n([\s\S]*?)```/.exec(docs)?.[1] ?? '';
    const { config, warnings } = load(example);
    expect(config.members).toHaveLength(3);
    expect(warnings).toEqual([]);
    const { config: minimal } = load('nodeId: 1\ndataDir: d\n');
    const { session, limits, timing, log } = minimal;
    expect(config).toMatchObject({ session, limits, timing, log });
  });

  test('values may be written as templates write them', () => {
    const { config, warnings } = load(`clusterId: 007
nodeId: "0"
dataDir: d
join: 'no'
client: { port: "2182", readOnly: yes, reconfig: "False" }
sasl: { users: { ann: 1.10, ben: true, cat: 0x1f } }
peers:
  - { id: "0", host: a, port: "2888", role: Voter }
  - { id: "1", host: b, port: "2888" }
  - { id: "2", host: c, port: "2888" }
session:
  # timeoutMsMin: 5000
fourLetterWords: "srvr, ruok"
log: { level: DEBUG }
`);
    expect(config).toMatchObject({
      clusterId: '007',
      nodeId: nodeIdOf(0),
      start: 'founds',
      reconfig: 'refused',
      readOnly: 'served',
      client: { port: 2182 },
      peerListen: { port: 2888 },
      fourLetterWords: ['isro', 'ruok', 'srvr'],
      log: { level: 'debug', format: 'text' },
    });
    expect(config.saslUsers).toEqual(
      new Map([
        ['ann', '1.10'],
        ['ben', 'true'],
        ['cat', '0x1f'],
      ]),
    );
    expect(warnings).toEqual([]);
  });

  test('times may be never, or longer than a timer holds', () => {
    const yearsMs = 10 * 365 * 86_400_000;
    for (const [written, meant] of [
      ['.inf', Infinity],
      ['never', Infinity],
      [`"${yearsMs}"`, yearsMs],
    ]) {
      const { config } = load(`nodeId: 1\ndataDir: d\nremoveDeadAfterMs: ${written}\n`);
      expect(config.removeDeadAfterMs).toBe(meant);
    }
    const daysMs = 20 * 86_400_000;
    const { config } = load(`nodeId: 1\ndataDir: d\nsession: { timeoutMsMax: ${daysMs} }\n`);
    expect(config.session.timeoutMsMax).toBe(daysMs);
    expect(errorsOf('nodeId: 1\ndataDir: d\nsession: { timeoutMsMax: .inf }\n')).toEqual([
      '3:26: session.timeoutMsMax is Infinity: it must be a whole number from 1 to 2147483647 (milliseconds)',
    ]);
    expect(errorsOf('nodeId: 1\ndataDir: d\nremoveDeadAfterMs: 5\n')).toEqual([
      '3:20: removeDeadAfterMs is 5: it must be a whole number from 60000 (milliseconds), or never',
    ]);
  });

  test('non-breaking spaces count as spaces', () => {
    const { config } = load('nodeId:\u00A01\ndataDir: d\nclient:\n\u00A0 port: 2182\n');
    expect(config.client.port).toBe(2182);
  });

  test('join needs peers', () => {
    const why = 'list the members under peers, including this node';
    expect(errorsOf('nodeId: 1\ndataDir: d\njoin: true\n')).toEqual([
      `3:1: there are no peers to join: ${why}`,
    ]);
  });

  test('two settings are enough for a standalone node', () => {
    const { config, warnings } = load('nodeId: 1\ndataDir: /var/lib/bellwether\n');
    expect(config).toMatchObject({
      clusterId: 'bellwether',
      dataDir: '/var/lib/bellwether',
      client: { address: undefined, port: 2181 },
      peerListen: undefined,
      members: [{ id: 1, role: 'voter', host: '127.0.0.1', port: 0, clientPort: 2181 }],
      fourLetterWords: ['fovr', 'hlth', 'srvr', 'view'],
    });
    expect(warnings).toEqual([]);
  });

  test("the peer port binds to the node's own host unless another address is given", () => {
    const peers = 'peers: [{ id: 1, host: 10.0.0.1, port: 2888 }]';
    const { config } = load(`nodeId: 1\ndataDir: d\n${peers}\n`);
    expect(config.peerListen).toEqual({ address: '10.0.0.1', port: 2888 });
  });

  test('a star stands for all four-letter words', () => {
    const { config } = load('nodeId: 1\ndataDir: d\nfourLetterWords: ["*"]\n');
    expect(config.fourLetterWords).toEqual(
      expect.arrayContaining(['conf', 'mntr', 'ruok', 'stat']),
    );
  });
});

describe('a bad file', () => {
  test.each([
    ['{ silenceMsMin: 50 }', 'silenceMsMin (50) is not above the time between two heartbeats (50)'],
    ['{ silenceMsMin: 900, silenceMsMax: 800 }', 'silenceMsMin (900) is above silenceMsMax (800)'],
  ])('the silence bounds must be consistent: %s', (timing, mistake) => {
    expect(errorsOf(`nodeId: 1\ndataDir: d\ntiming: ${timing}\n`)).toEqual([
      expect.stringContaining(mistake),
    ]);
  });

  test('a long heartbeat interval widens the default silence bounds', () => {
    const { config } = load('nodeId: 1\ndataDir: d\ntiming: { heartbeatTicks: 20 }\n');
    expect(config.timing).toMatchObject({ silenceMsMin: 800, silenceMsMax: 3200 });
  });

  test('every error is reported at once, in order, with its line and column', () => {
    const text = `clusterId: "a b"
nodeID: 1
dataDir:
client: { port: 99999, addres: x }
peers:
  - { id: 1, host: a, port: 2888, rol: voter }
  - { id: 1, host: "a:2", port: x }
  - { id: 2, host: b, port: 2888 }
  - { id: 3, host: b, port: 2888 }
session:
  timeoutMsMin: 5000
  timeoutMsMax: 400
timing: { heartbeatTicks: 100 }
fourLetterWords: [ruok, xxxx]
log: debug
`;
    expect(errorsOf(text).map((mistake) => mistake.slice(0, 76))).toEqual([
      '1:1: nodeId is missing: it must be a whole number from 0 to 4294967295',
      '1:12: clusterId is "a b": it must be a name of 1 to 64 letters, digits, dots',
      '2:1: unknown setting "nodeID": did you mean "nodeId"?',
      '3:9: dataDir is empty: it must be the path of a directory',
      '4:17: client.port is 99999: it must be a whole number from 0 to 65535',
      '4:24: unknown setting "client.addres": did you mean "address"?',
      '6:35: unknown setting "peers[0].rol": did you mean "role"?',
      '7:11: two members have id 1: it is already used in line 6; every member need',
      '7:20: peers[1].host is "a:2": it must be a host name or an IP address, witho',
      '7:33: peers[1].port is "x": it must be a whole number from 1 to 65535',
      '9:5: two members have address b port 2888: it is already used in line 8; eve',
      '11:3: the shortest session timeout (5000 ms) is longer than the longest (400',
      '13:9: heartbeatTicks (100) is not below electionTicksMin (100): followers mu',
      '14:25: fourLetterWords[1] is "xxxx": it must be a four-letter word (conf, co',
      '15:6: log is "debug": it must be a mapping with the keys level, format',
    ]);
  });

  test.each([
    ['nodeId: 4', '1:9: node 4 is not a member: the member list must include this node'],
    ['nodeId: 1', '3:18: port 2888 is used for both clients and peers'],
    ['nodeId: 2', '3:18: client.port is 2888, but peers say 2182 for this node'],
  ])('%s does not fit the members', (nodeId, expected) => {
    const text = `${nodeId}
dataDir: d
client: { port:  2888 }
peers:
  - { id: 1, host: a, port: 2888 }
  - { id: 2, host: b, port: 2889, clientPort: 2182 }
  - { id: 3, host: c, port: 2890 }
`;
    expect(errorsOf(text)).toEqual([expect.stringContaining(expected)]);
  });

  test('a cluster of learners alone cannot work', () => {
    const peer = '{ id: 1, host: a, port: 1, role: learner }';
    expect(errorsOf(`nodeId: 1\ndataDir: d\npeers: [${peer}]\n`)).toEqual([
      '3:9: no member votes: at least one must be a voter',
    ]);
  });

  test('a super user that no password can match is an error', () => {
    const base = 'nodeId: 1\ndataDir: d\n';
    expect(errorsOf(`${base}digest: { algorithm: SHA-256, superUser: 'ann:7RJfAeI=' }\n`)).toEqual([
      '3:42: no password can match this super user: it must be user:hash, ' +
        'with the 44 characters of SHA-256 in base64',
    ]);
    expect(errorsOf(`${base}digest: { superUser: ${'x'.repeat(28)} }\n`)).toHaveLength(1);
    expect(errorsOf(`${base}digest: { algorithm: MD5 }\n`)).toEqual([
      expect.stringContaining('digest.algorithm is "MD5": it must be one of SHA1, SHA-256'),
    ]);
  });

  test('invalid YAML is reported at the first syntax error', () => {
    expect(errorsOf('nodeId: 1\ndataDir: [a\nclient: {\n')[0]).toMatch(/^\d+:\d+: invalid YAML/);
  });

  test('the cause of a syntax error is reported at its own line', () => {
    expect(errorsOf('nodeId: 1\nclient:\n\tport: 1\n\treconfig: true\ndataDir: d\n')).toEqual([
      '3:2: this line is indented with a tab: YAML allows only spaces',
      '4:2: this line is indented with a tab: YAML allows only spaces',
    ]);
    expect(errorsOf('```yaml\nnodeId: 1\ndataDir: d\n```\n')).toEqual([
      '1:1: "```yaml" is a Markdown fence: remove it',
      '4:1: "```" is a Markdown fence: remove it',
    ]);
  });

  test('a key has to be a name', () => {
    expect(errorsOf('nodeId: 1\ndataDir: d\n? { a: 1 }\n: 2\n')).toEqual([
      '3:3: a key is a mapping or a list: use the name of a setting',
    ]);
  });

  test('a duplicate key is reported together with other errors', () => {
    expect(errorsOf('nodeId: 1\nnodeId: 2\ndataDir: [7]\n')).toEqual([
      '2:1: duplicate key: keep one of them',
      '3:10: dataDir is a list: it must be the path of a directory',
    ]);
  });

  test.each(['', '# nothing\n', '- 1\n', 'just text\n'])('%j is not a set of settings', (text) => {
    expect(errorsOf(text).length).toBeGreaterThan(0);
  });

  test('a file that does not exist is named', () => {
    const file = join(scratchDirectory(), 'none.yaml');
    expect(() => loadConfig(file)).toThrow(/none\.yaml:1:1: cannot read the file: no such file/);
  });
});
