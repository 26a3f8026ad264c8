import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { TIMING_DEFAULT } from '../../src/config/defaults.ts';
import { ConfigError } from '../../src/config/findings.ts';
import { loadConfig, type LoadedConfig } from '../../src/config/load-config.ts';
import { SERVER_LIMITS } from '../../src/zookeeper/limits.ts';
import { nodeIdOf, serverIdOf } from '../../src/common/server-id.ts';
import { scratchDirectory } from '../support/scratch.ts';

const SERVERS = `server.1=zoo1:2888:3888
server.2=zoo2:2888:3888:participant;2182
server.3=zoo3:2888:3888:observer;127.0.0.1:2183
server.4=[fe80::1]:2888:3888;[::1]:2184
`;

interface Case {
  readonly text: string;
  readonly myid?: string;
}

/** Loads `text` with its dataDir beside it. */
function load({ text, myid }: Case): LoadedConfig {
  const files = myid === undefined ? {} : { 'data/myid': myid };
  const directory = scratchDirectory(files);
  const file = scratchDirectory({ 'zoo.cfg': text.replaceAll('DATA', join(directory, 'data')) });
  return loadConfig(join(file, 'zoo.cfg'));
}

function errorsOf(input: Case): [number, string][] {
  try {
    load(input);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return error.findings.map(({ place, what }) => [place.line, what]);
  }
  throw new Error('the settings were accepted');
}

function warningsOf(input: Case): [number, string, string][] {
  return load(input).warnings.map(({ place, what, advice }) => [place.line, what, advice]);
}

describe('an ensemble', () => {
  test("reads ZooKeeper's sample file", () => {
    const text = `tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir=DATA\nclientPort=2181\n${SERVERS}`;
    const { config, notes } = load({ text, myid: '1\n' });
    expect(config).toMatchObject({
      clusterId: 'bellwether',
      nodeId: 1,
      client: { address: undefined, port: 2181 },
      peerListen: { address: 'zoo1', port: 2888 },
      session: { timeoutMsMin: 4000, timeoutMsMax: 40000 },
      limits: { connectionsPerAddressMax: 60 },
      fourLetterWords: ['fovr', 'hlth', 'srvr', 'view'],
    });
    const [election, everywhere] = [{ electionPort: 3888 }, { clientAddress: undefined }];
    expect(config.members).toEqual([
      { id: 1, role: 'voter', host: 'zoo1', port: 2888, ...election },
      {
        id: 2,
        role: 'voter',
        host: 'zoo2',
        port: 2888,
        ...election,
        ...everywhere,
        clientPort: 2182,
      },
      {
        id: 3,
        role: 'learner',
        host: 'zoo3',
        port: 2888,
        ...election,
        clientAddress: '127.0.0.1',
        clientPort: 2183,
      },
      {
        id: 4,
        role: 'voter',
        host: 'fe80::1',
        port: 2888,
        ...election,
        clientAddress: '::1',
        clientPort: 2184,
      },
    ]);
    expect(config).toMatchObject({ start: 'founds', reconfig: 'refused' });
    expect(config.dataDir).toMatch(/data\/bellwether$/);
    expect(notes.map((note) => note.what)).toEqual([
      'not needed here: initLimit, the election ports',
    ]);
  });

  test.each([
    ['tickTime=2000\nsyncLimit=5', 1],
    ['tickTime=2000\nsyncLimit=15', 3],
    ['tickTime=500\nsyncLimit=2', 1],
    ['syncLimit=1000', 20],
    ['tickTime=60000', 1],
  ])('a longer syncLimit than usual raises the silence bound: %s', (text, patience) => {
    const { config } = load({ text: `${text}\ndataDir=DATA\n${SERVERS}`, myid: '4\n' });
    expect(config.timing).toMatchObject({
      silenceMsMin: TIMING_DEFAULT.silenceMsMin,
      silenceMsMax: TIMING_DEFAULT.silenceMsMax * patience,
      electionTicksMin: TIMING_DEFAULT.electionTicksMin * patience,
    });
  });

  test("the client port may be given only in the node's server line", () => {
    const { config } = load({ text: `dataDir=DATA\n${SERVERS}`, myid: '4' });
    expect(config.client).toEqual({ address: '::1', port: 2184 });
  });

  test('of several addresses the first is used and the others are warned about', () => {
    const text = 'dataDir=DATA\nserver.1=net-a:1:2|net-b:3:4;2181\n';
    const { config, warnings } = load({ text, myid: '1' });
    expect(config.members[0]).toMatchObject({ host: 'net-a', port: 1, clientPort: 2181 });
    expect(warnings.map(({ what, advice }) => `${what}: ${advice}`)).toEqual([
      'server.1 has several addresses: only the first is used, net-a port 1',
    ]);
  });

  test('ids may begin at 0', () => {
    const servers = 'server.0=a:1:2\nserver.1=b:1:2\nserver.2=c:1:2\n';
    const text = `dataDir=DATA\nclientPort=2181\n${servers}`;
    const { config } = load({ text, myid: '0' });
    expect(config).toMatchObject({ nodeId: nodeIdOf(0), peerListen: { address: 'a' } });
    expect(config.members.map(({ id }) => serverIdOf(id))).toEqual([1, 2, 0]);
    expect(errorsOf({ text: `${text}server.4294967295=d:1:2\n`, myid: '0' })).toEqual([
      [6, 'two members have id 0'],
    ]);
  });

  test('a node with the id that stands for server 0 starts, with a warning', () => {
    const text = 'dataDir=DATA\nclientPort=2181\nserver.1=a:1:2\nserver.4294967295=b:1:2\n';
    const { config, warnings } = load({ text, myid: '4294967295' });
    expect(config.nodeId).toBe(nodeIdOf(0));
    expect(warnings.map(({ what }) => what)).toContain('id 4294967295 is reserved for server 0');
  });

  test('reconfig is allowed where it was', () => {
    const { config } = load({ text: `dataDir=DATA\nreconfigEnabled=true\n${SERVERS}`, myid: '2' });
    expect(config.reconfig).toBe('allowed');
  });

  test('listens for peers on all interfaces if configured', () => {
    const text = `dataDir=DATA\nquorumListenOnAllIPs=true\n${SERVERS}`;
    expect(load({ text, myid: '2' }).config.peerListen).toEqual({ address: undefined, port: 2888 });
  });

  test('server lines may be in the dynamic file', () => {
    const dynamic = join(scratchDirectory({ 'zoo.dynamic': SERVERS }), 'zoo.dynamic');
    const text = `dataDir=DATA\ndynamicConfigFile=${dynamic}\n`;
    expect(load({ text, myid: '2' }).config.members).toHaveLength(4);
  });

  test('the dynamic file may be relative to the zoo.cfg, and must have server lines', () => {
    const loadBeside = (dynamic: string): LoadedConfig => {
      const data = scratchDirectory({ myid: '2' });
      const text = `dataDir=${data}\nclientPort=2182\ndynamicConfigFile=zoo.dynamic\n`;
      return loadConfig(
        join(scratchDirectory({ 'zoo.dynamic': dynamic, 'zoo.cfg': text }), 'zoo.cfg'),
      );
    };
    const { config, warnings } = loadBeside(`${SERVERS}version=100000000\n`);
    expect(config.members).toHaveLength(4);
    expect(warnings).toEqual([]);
    expect(() => loadBeside('')).toThrow(/there are no server lines in .*zoo\.dynamic/);
  });

  test.each([
    ['zoo1:2888', 'has the wrong number of parts'],
    ['zoo1:2888:3888:leader', '"leader" is not a role; use participant or observer'],
    ['zoo1:2888:x', '"x" is not a port (1 to 65535)'],
    ['zoo1:2888:70000', '"70000" is not a port (1 to 65535)'],
    ['zoo1:2888:3888:participant:9', 'has the wrong number of parts'],
    ['zoo1:2888:3888;1;x', '";x" is not a client port'],
    ['zoo1:2888:3888;1;2;3', 'there are too many semicolons'],
    ['2001:db8::1:2888:3888', 'an IPv6 address needs brackets'],
    ['::1:2888:3888:observer;2181', 'an IPv6 address needs brackets'],
    ['zoo1:2888:3888;', '";" is not a client port'],
    ['zoo1:2888:3888;a:b:1', '";a:b:1" is not a client port'],
    ['a b:2888:3888', '"a b" is not a host name or address'],
    ['', '"" is not a host name or address'],
    ['zoo1:1:2|zoo2', 'has the wrong number of parts'],
  ])('server.1=%s is refused', (value, expected) => {
    const text = `dataDir=DATA\nclientPort=2181\nserver.1=${value}\nserver.2=b:1:2\n`;
    try {
      load({ text, myid: '2' });
      expect.unreachable();
    } catch (error) {
      expect(String(error)).toContain(expected);
      expect(String(error)).toContain('zoo.cfg:3:');
    }
  });
});

describe('groups and weights', () => {
  const base = 'dataDir=DATA\nclientPort=2181\n';
  const serversOf = (count: number): string =>
    Array.from({ length: count }, (_, at) => `server.${at}=h${at}:2888:3888\n`).join('');

  test.each([
    [3, 'group.1=0:1:2\nweight.0=1\nweight.1=1\nweight.2=1\n'],
    [3, 'weight.1=1\n'],
    [1, 'group.1=0\nweight.0=10\n'],
  ])('that equal a plain majority of %d cause no warning: %s', (count, lines) => {
    expect(warningsOf({ text: `${base}${serversOf(count)}${lines}`, myid: '0' })).toEqual([]);
  });

  test.each([
    [3, 'group.1=0:1:2\nweight.0=10\n', 1],
    [3, 'weight.0=10\n', 1],
    [9, 'group.1=0:1:2\ngroup.2=3:4:5\ngroup.3=6:7:8\n', 4],
  ])('of %d for which a majority is safer are replaced by it: %s', (count, lines, borne) => {
    const text = `${base}${serversOf(count)}${lines}`;
    const what = `groups and weights are not used: a majority of the ${count} voters decides`;
    expect(warningsOf({ text, myid: '0' })).toEqual([
      [count + 3, what, `the cluster tolerates the failure of any ${borne} of them`],
    ]);
  });

  test('a server of weight 0 is a learner', () => {
    const text = `${base}${serversOf(4)}group.1=0:1:2:3\nweight.3=0\n`;
    const { config, warnings } = load({ text, myid: '1' });
    expect(config.members.map(({ role }) => role)).toEqual(['voter', 'voter', 'learner', 'voter']);
    expect(warnings).toEqual([]);
  });

  test('that tolerate a loss which a majority does not are rejected', () => {
    const text = `${base}${serversOf(7)}group.1=0:1:2:3:4\ngroup.2=5\ngroup.3=6\n`;
    expect(errorsOf({ text, myid: '1' })).toEqual([
      [10, 'these groups survive the loss of servers 0, 1, 2, 3, 4 together'],
    ]);
  });

  test.each([
    ['group.1=0,1,2', 'group.1 is "0,1,2"'],
    ['group.1=0:1:2:9', 'group.1 is "0:1:2:9"'],
    ['group.1=0:1:2\ngroup.2=2', 'group.2 is "2"'],
    ['group.1=0:1', 'server 2 is in no group'],
    ['weight.1=heavy', 'weight.1 is "heavy"'],
  ])('%s is an error', (lines, expected) => {
    const text = `${base}${serversOf(3)}${lines}\n`;
    expect(errorsOf({ text, myid: '1' }).map(([, what]) => what)).toEqual([expected]);
  });
});

describe('a standalone server', () => {
  test('needs neither server lines nor myid', () => {
    const { config } = load({ text: 'dataDir=DATA\nclientPort=2181\nclientPortAddress=::1\n' });
    expect(config).toMatchObject({
      nodeId: 1,
      client: { address: '::1', port: 2181 },
      peerListen: undefined,
      members: [{ id: 1, port: 0 }],
      session: { timeoutMsMin: 6000, timeoutMsMax: 60000 },
    });
  });

  test('keeps the id of its myid', () => {
    const text = 'dataDir=DATA\nclientPort=2181\n';
    expect(load({ text, myid: '7' }).config.nodeId).toBe(7);
  });

  test.each([undefined, '3'])('may be listed by the only server line, with myid %s', (myid) => {
    const text = 'dataDir=DATA\nclientPort=2181\nserver.3=10.0.0.9:2888:3888\n';
    const { config, warnings } = load(myid === undefined ? { text } : { text, myid });
    const peerListen = { address: '10.0.0.9', port: 2888, need: 'ifFree' };
    expect(config).toMatchObject({ nodeId: 3, peerListen, client: { port: 2181 } });
    expect(warnings).toEqual([]);
  });

  test("takes the only server line's id whatever its myid says, unless standalone mode is off", () => {
    const text = 'dataDir=DATA\nclientPort=2181\nstandaloneEnabled=false\nserver.0=a:2888:3888\n';
    expect(load({ text, myid: '1' }).config).toMatchObject({
      nodeId: nodeIdOf(0),
      peerListen: { address: 'a', port: 2888 },
    });
    expect(warningsOf({ text, myid: '1' })).toEqual([
      [1, 'this node\'s id is "1"', 'the id 0 of the only server line is used instead'],
    ]);
  });
});

describe('values', () => {
  const base = 'dataDir=DATA\nclientPort=2181\n';

  test('session bounds, connection limits and words are carried over', () => {
    const text = `${base}minSessionTimeout=1500\nmaxSessionTimeout=-1\nmaxClientCnxns=0\nmaxCnxns=9
4lw.commands.whitelist=stat, ruok ,mntr\n`;
    expect(load({ text }).config).toMatchObject({
      session: { timeoutMsMin: 1500, timeoutMsMax: 60000 },
      limits: { connectionsPerAddressMax: 0, connectionsMax: 9 },
      // srvr is always answered, as in ZooKeeper.
      fourLetterWords: ['mntr', 'ruok', 'srvr', 'stat'],
    });
  });

  test("ZooKeeper's limits are carried over, or raised above the per-connection limit", () => {
    const limitsOf = (lines: string) => load({ text: `${base}${lines}\n` }).config.limits;
    expect(limitsOf('jute.maxbuffer=2000000\nglobalOutstandingLimit=5000')).toMatchObject({
      frameBytesMax: 2_000_000,
      outstandingMax: 5_000,
    });
    expect(limitsOf('jute.maxbuffer=0x1fffff').frameBytesMax).toBe(0x1f_ffff);
    expect(limitsOf('globalOutstandingLimit=100')).toMatchObject({
      frameBytesMax: 1_048_575,
      outstandingMax: 1_001,
    });
  });

  test('a buffer above the maximum is lowered to it, with a warning', () => {
    const text = `${base}jute.maxbuffer=0x7fffffff\n`;
    const { frameBytesMaxMax } = SERVER_LIMITS;
    expect(load({ text }).config.limits.frameBytesMax).toBe(frameBytesMaxMax);
    expect(warningsOf({ text })).toEqual([
      [
        3,
        'jute.maxbuffer is 2147483647 bytes',
        `the maximum of ${frameBytesMaxMax} is used instead`,
      ],
    ]);
  });

  test('read-only clients are served where ZooKeeper would, and may ask with isro', () => {
    expect(load({ text: `${base}readonlymode.enabled=true\n` }).config).toMatchObject({
      readOnly: 'served',
      fourLetterWords: ['fovr', 'hlth', 'isro', 'srvr', 'view'],
    });
    expect(load({ text: base }).config).toMatchObject({
      readOnly: 'refused',
      fourLetterWords: ['fovr', 'hlth', 'srvr', 'view'],
    });
  });

  test('the admin server is off by default, and listens only on loopback', () => {
    const adminOf = (lines: string) => load({ text: `${base}${lines}\n` }).config.admin;
    expect(adminOf('')).toBeUndefined();
    expect(adminOf('admin.enableServer=false\nadmin.serverPort=9090')).toBeUndefined();
    const local = { changes: 'local', commandPath: '/commands' };
    const there = { address: '127.0.0.1', port: 8080 };
    expect(adminOf('admin.enableServer=true')).toEqual({ ...local, ...there });
    const wanted = 'admin.serverPort=9090\nadmin.serverAddress=0.0.0.0\nadmin.commandURL=/zk/ops';
    expect(adminOf(wanted)).toEqual({
      address: '0.0.0.0',
      port: 9090,
      commandPath: '/zk/ops',
      changes: 'local',
    });
  });

  test('container expiry is configured as in ZooKeeper', () => {
    const text = `${base}znode.container.checkIntervalMs=500\nznode.container.maxNeverUsedIntervalMs=7000\n`;
    const { limits } = load({ text }).config;
    expect(limits).toMatchObject({ containerCheckMs: 500, containerNeverUsedMsMax: 7_000 });
    expect(warningsOf({ text })).toEqual([]);
    expect(errorsOf({ text: `${base}znode.container.checkIntervalMs=99\n` })).toHaveLength(1);
  });

  test("errors in the limits and the admin server's settings are reported", () => {
    const text = `${base}jute.maxbuffer=0x10\nadmin.serverPort=8080\nadmin.serverAddress=a b
admin.commandURL=commands\n`;
    expect(errorsOf({ text })).toEqual([
      [3, 'jute.maxbuffer is "0x10"'],
      [5, 'admin.serverAddress is "a b"'],
      [6, 'admin.commandURL is "commands"'],
    ]);
  });

  test('the format is that of Java properties', () => {
    const text = `! a comment\n  # another\n\ndataDir : DATA\nclientPort\\
    2182\nmaxClientCnxns 5\ntick\\u0054ime=100\n`;
    const { config } = load({ text: text.replace('clientPort\\\n', 'clientPort=\\\n') });
    expect(config.client.port).toBe(2182);
    expect(config.limits.connectionsPerAddressMax).toBe(5);
    expect(config.session.timeoutMsMin).toBe(200);
  });

  test('the last of two lines with the same key wins, with a warning', () => {
    const input = { text: `${base}tickTime=10\ntickTime=20\n` };
    expect(load(input).config.session.timeoutMsMin).toBe(40);
    expect(warningsOf(input)[0]?.slice(0, 2)).toEqual([
      4,
      'tickTime is set twice (also in line 3)',
    ]);
  });

  test.each([
    ['SHA-1', 'SHA1'],
    ['sha256', 'SHA-256'],
    ['SHA-512', 'SHA-512'],
    ['SHA3-256', 'SHA3-256'],
  ])('passwords of scheme digest are hashed by %s', (written, algorithm) => {
    const text = `${base}DigestAuthenticationProvider.digestAlg=${written}\n`;
    expect(load({ text }).config.digest).toEqual({ algorithm, superUser: undefined });
  });

  test('the super user is read, and a hash of the wrong length is an error', () => {
    const key = 'DigestAuthenticationProvider.superDigest';
    const text = `${base}${key}=super:D/InIHSb7yEEbrWz8b9l71RjZJU=\n`;
    expect(load({ text }).config.digest.superUser).toBe('super:D/InIHSb7yEEbrWz8b9l71RjZJU=');
    const stronger = `${text}DigestAuthenticationProvider.digestAlg=SHA-256\n`;
    expect(errorsOf({ text: stronger })).toEqual([[3, 'no password can match this super user']]);
    const weaker = `${base}DigestAuthenticationProvider.digestAlg=MD5\n`;
    expect(errorsOf({ text: weaker })).toEqual([
      [3, 'DigestAuthenticationProvider.digestAlg is "MD5"'],
    ]);
  });

  test('unsupported keys cause one warning per reason, with what happens instead', () => {
    const text = `${base}skipACL=yes\nmetricsProvider.className=org.X\nmetricsProvider.httpPort=7000
leaderServes=no\naudit.impl.class=org.X\n`;
    expect(warningsOf({ text })).toEqual([
      [3, 'skipACL=yes has no effect', 'access control lists are always checked'],
      [
        4,
        'metricsProvider.className=org.X has no effect',
        'metrics are available from mntr and the Prometheus provider',
      ],
      [6, 'leaderServes=no has no effect', 'the leader serves clients too'],
      [
        7,
        'audit.impl.class=org.X has no effect',
        'the audit log is written to a file, in ZooKeeper’s format',
      ],
    ]);
  });

  test("the Prometheus port opens as with ZooKeeper's provider, in plaintext only if configured", () => {
    const provider = 'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider';
    const text = `${base}metricsProvider.className=${provider}\n`;
    const { config, notes, warnings } = load({ text });
    expect(config.metrics).toMatchObject({ port: 7000, prefix: '', process: 'included' });
    expect([...notes, ...warnings]).toEqual([]);
    const secure = `${text}metricsProvider.httpsPort=7443\n`;
    expect(errorsOf({ text: secure })).toEqual([[4, 'metricsProvider.httpsPort is 7443']]);
    const both = `${secure}metricsProvider.httpPort=7001\nmetricsProvider.exportJvmInfo=false\n`;
    expect(load({ text: both }).config.metrics).toMatchObject({ port: 7001, process: 'excluded' });
    const named = `${text}metricsProvider.prefix=zk_\n`;
    expect(load({ text: named }).config.metrics?.prefix).toBe('zk_');
    const few = `${text}metricsProvider.groupsMax=0\nmetricsProvider.otherGroups=none\n`;
    expect(load({ text: few }).config.metrics).toMatchObject({ groupsMax: 0, otherGroups: 'none' });
    const wrong = `${text}metricsProvider.prefix=zk-\n`;
    expect(errorsOf({ text: wrong })).toEqual([[4, 'metricsProvider.prefix is "zk-"']]);
    expect(warningsOf({ text: both }).map(([line]) => line)).toEqual([4]);
  });

  test('the port for health checks has keys of our own', () => {
    const text = `${base}bellwether.healthPort=8090\nbellwether.healthAddress=10.0.0.1\n`;
    const { config, notes, warnings } = load({ text });
    expect(config.health).toEqual({ address: '10.0.0.1', port: 8090 });
    expect([...notes, ...warnings]).toEqual([]);
    const alone = `${base}bellwether.healthAddress=10.0.0.1\n`;
    expect(warningsOf({ text: alone })).toEqual([
      [3, 'bellwether.healthAddress has no effect', 'add bellwether.healthPort'],
    ]);
    const wrong = `${base}bellwether.healthPort=http\nbellwether.healthAddress=a:1\n`;
    expect(errorsOf({ text: wrong })).toEqual([
      [3, 'bellwether.healthPort is "http"'],
      [4, 'bellwether.healthAddress is "a:1"'],
    ]);
  });

  test('unneeded keys are listed in one note', () => {
    const text = `${base}initLimit=5\nautopurge.purgeInterval=1\nskipACL=no\nleaderServes=yes
snapshot.compression.method=gz\nclient.secure=true\nsslQuorum=false\n`;
    const { notes, warnings } = load({ text });
    expect(warnings).toEqual([]);
    expect(notes.map(({ place, what }) => [place.line, what])).toEqual([
      [
        3,
        'not needed here: initLimit, autopurge.purgeInterval, skipACL, leaderServes, ' +
          'snapshot.compression.method, client.secure',
      ],
    ]);
  });

  test('a key in another case, or with the system property prefix, takes effect', () => {
    const text = `dataDir=DATA\nclientport=2182\nzookeeper.maxClientCnxns=7\nMaxCnxns=8\nmaxCnxns=9\n`;
    const { config } = load({ text });
    expect(config.client.port).toBe(2182);
    expect(config.limits).toMatchObject({ connectionsPerAddressMax: 7, connectionsMax: 9 });
    expect(warningsOf({ text }).map(([line, what]) => [line, what])).toEqual([
      [2, 'clientport is read as clientPort'],
      [3, 'zookeeper.maxClientCnxns is read as maxClientCnxns'],
      [4, 'MaxCnxns is read as maxCnxns'],
    ]);
  });

  test('an unknown key is warned about by name and line', () => {
    const text = `${base}maxClientCnxn=60\nwhatever.this=1\nadminPort=9990\n`;
    expect(warningsOf({ text })).toEqual([
      [3, 'unknown setting "maxClientCnxn"', 'did you mean "maxClientCnxns"?'],
      [4, 'unknown setting "whatever.this"', 'it has no effect'],
      [5, 'unknown setting "adminPort"', 'did you mean "admin.serverPort"?'],
    ]);
  });

  test('existing ZooKeeper data is left alone, with a warning', () => {
    const data = scratchDirectory({ 'version-2/snapshot.0': '' });
    const file = join(scratchDirectory({ z: `clientPort=1\ndataDir=${data}\n` }), 'z');
    const { config, warnings } = loadConfig(file);
    expect(config.dataDir).toBe(join(data, 'bellwether'));
    expect(warnings[0]?.what).toContain('is not read');
    expect(warnings[0]?.advice).toContain('bellwether import');
  });
});

describe('mistakes', () => {
  test('are all reported at once', () => {
    const text = `tickTime=fast\nclientPort=0x10\nclientPortAddress=a b\nminSessionTimeout=-2
server.4294967296=a:1:2\nserver.1=a:1:2\nserver.2=a:1:2\ndynamicConfigFile=/does/not/exist\n`;
    expect(errorsOf({ text })).toEqual([
      [1, 'dataDir is missing'],
      [1, 'tickTime is "fast"'],
      [2, 'clientPort is "0x10"'],
      [3, 'clientPortAddress is "a b"'],
      [4, 'minSessionTimeout is "-2"'],
      [5, '"server.4294967296" has an invalid id'],
      [7, 'two members have address a port 1'],
      [8, 'dynamicConfigFile cannot be read (no such file or directory)'],
    ]);
  });

  const ensemble = `dataDir=DATA\nclientPort=2181\n${SERVERS}`;

  test('a missing myid says where it belongs', () => {
    expect(errorsOf({ text: ensemble })).toEqual([
      [1, expect.stringMatching(/data\/myid does not exist$/)],
    ]);
  });

  test.each(['', 'one', '1 2', '-1'])('myid %j is refused', (myid) => {
    expect(errorsOf({ text: ensemble, myid })).toEqual([[1, `"${myid}" is not a valid node id`]]);
  });

  test('myid must be one of the servers', () => {
    expect(errorsOf({ text: ensemble, myid: '9' })).toEqual([[1, 'node 9 is not a member']]);
  });

  test('the client port must be the same in both places, and not the port of the peers', () => {
    expect(errorsOf({ text: ensemble, myid: '2' })).toEqual([
      [2, "clientPort is 2181, but this node's server line says 2182"],
    ]);
    expect(errorsOf({ text: 'dataDir=DATA\nclientPort=5\nserver.1=a:5:6\n', myid: '1' })).toEqual([
      [2, 'port 5 is used for both clients and peers'],
    ]);
  });
});
