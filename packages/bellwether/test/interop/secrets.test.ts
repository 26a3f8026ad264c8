import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client, CREATOR_ALL_ACL } from '@bellwether/client';
import {
  askFourLetterWord,
  findFreePorts,
  nodeProcesses,
  titled,
  whyNoCertificates,
} from '@bellwether/testbed';
import { expect, it, onTestFinished } from 'vitest';
import { digestId } from '../../src/zookeeper/connections/digest-scheme.ts';
import { FOUR_LETTER_WORDS } from '../../src/zookeeper/reports/four-letter-words.ts';
import { callByOwn, makePrivate } from './callers.ts';
import { CertificateFiles, STORE_PASSWORD } from './certificate-files.ts';
import { serverCommand } from './server-command.ts';
import { ServerProcess } from './server-process.ts';

const HOST = '127.0.0.1';
const TIMEOUT_MS = 120_000;
const MODULE = 'org.apache.zookeeper.server.auth.DigestLoginModule';

/** None of these may appear in anything that a node writes. */
const SECRETS = {
  'key store': STORE_PASSWORD,
  'wrong key store': 'wrong-store-2QmX',
  'digest super user': 'super-digest-7LpQ',
  'hash of the super user': digestId('root:super-digest-7LpQ', 'SHA1').slice('root:'.length),
  'wrong digest': 'wrong-digest-9HsD',
  'SASL user': 'sasl-user-4TnV',
  'SASL super user': 'sasl-super-8BwK',
  'wrong SASL': 'wrong-sasl-3FzR',
} as const;

/** A node that has secrets wherever they can be, and all that it has written. */
class Secretive {
  readonly directory = mkdtempSync(join(tmpdir(), 'bellwether-secrets-'));
  readonly files = new CertificateFiles(this.directory);
  /** By where it was. */
  readonly written: Record<string, string> = {};
  readonly #environment: NodeJS.ProcessEnv;
  #nodes: ServerProcess[] = [];

  constructor() {
    onTestFinished(async () => {
      await Promise.all(this.#nodes.map((node) => node.end('SIGKILL')));
      rmSync(this.directory, { recursive: true, force: true, maxRetries: 5 });
    });
    const jaas = `Server { ${MODULE} required user_ann="${SECRETS['SASL user']}"; };`;
    this.#environment = {
      SERVER_JVMFLAGS:
        `-Djava.security.auth.login.config=${this.write('jaas', jaas)} ` +
        `-Dzookeeper.SASLAuthenticationProvider.superPassword=${SECRETS['SASL super user']}`,
    };
  }

  write(name: string, text: string): string {
    const file = join(this.directory, name);
    writeFileSync(file, text);
    return file;
  }

  /** Runs a node until it serves, or ends because it can't. */
  async start(settings: string): Promise<ServerProcess> {
    const node = new ServerProcess(serverCommand(settings), this.#environment);
    this.#nodes.push(node);
    await node.waitForOutput(/listening for clients/).catch(() => undefined);
    return node;
  }

  check(settings: string, ...flags: readonly string[]): void {
    const [program, ...args] = serverCommand(settings);
    const { stdout, stderr } = spawnSync(program, [...args, '--check', ...flags], {
      encoding: 'utf8',
      env: { ...process.env, ...this.#environment },
    });
    this.written[`--check ${settings} ${flags.join(' ')}`] = stdout + stderr;
  }

  /** Data, logs, and the outputs of the nodes. */
  collect(...directories: readonly string[]): void {
    this.#nodes.forEach((node, i) => (this.written[`output ${i}`] = node.output));
    for (const name of directories) {
      const options = { recursive: true, withFileTypes: true } as const;
      for (const entry of readdirSync(join(this.directory, name), options)) {
        const path = join(entry.parentPath, entry.name);
        if (entry.isFile()) this.written[path] = readFileSync(path, 'latin1');
      }
    }
  }
}

/** Logs in to a node in every way, rightly and wrongly, and asks it all that can be asked. */
async function use(
  { written, files }: Secretive,
  [plain, secure, admin]: readonly number[],
): Promise<void> {
  const tls = files.ownOptions('good');
  const logins = [
    ['ann', SECRETS['SASL user']],
    ['super', SECRETS['SASL super user']],
    ['ann', SECRETS['wrong SASL']],
  ] as const;
  const callers = logins.map(([username, password]) => {
    return { port: secure!, options: { tls, sasl: { username, password } } };
  });
  await makePrivate({ port: plain!, options: {} });
  expect(await callByOwn(callers)).toEqual([
    'sasl:ann x509:CN=app',
    'sasl:super x509:CN=app, super',
    'refused',
  ]);
  const client = await Client.connect(`${HOST}:${plain}`);
  await client.addAuth('digest', `root:${SECRETS['wrong digest']}`);
  await client.create('/own', 'x', { acls: CREATOR_ALL_ACL });
  await expect(client.getData('/private')).rejects.toMatchObject({ code: 'noAuth' });
  await client.addAuth('digest', `root:${SECRETS['digest super user']}`);
  await client.getData('/private');
  for (const word of FOUR_LETTER_WORDS) {
    written[`${word} ${plain}`] = (await askFourLetterWord(`${HOST}:${plain}`, word)) ?? '';
  }
  const commands = `http://${HOST}:${admin}/commands`;
  const list = await (await fetch(commands)).text();
  for (const [, name] of list.matchAll(/href="\/?commands\/(\w+)"/g)) {
    written[`/${name} ${admin}`] = await (await fetch(`${commands}/${name}`)).text();
  }
  for (const password of [SECRETS['wrong digest'], SECRETS['digest super user']]) {
    const headers = { 'x-bellwether-change': 'yes', authorization: `digest root:${password}` };
    const answer = await fetch(`${commands}/transfer`, { method: 'POST', headers });
    written[`transfer ${admin} ${answer.status}`] = await answer.text();
  }
  await client.close();
}

const noCertificates = whyNoCertificates();

it.skipIf(noCertificates !== undefined)(
  titled('no secret is in anything that a node writes', noCertificates),
  async () => {
    const one = new Secretive();
    const { directory, files, written } = one;
    const [first, second] = [await findFreePorts(3), await findFreePorts(3)];
    const store = await files.pkcs12(files.server);
    const passwordFile = one.write('password', SECRETS['key store']);
    const digest = digestId(`root:${SECRETS['digest super user']}`, 'SHA1');
    const zoo = one.write('zoo.cfg', zooCfg(directory, first, store, passwordFile, digest));
    const yaml = one.write('node.yaml', yamlOf(files.ca, second, store, passwordFile, digest));
    const nodes = [await one.start(zoo), await one.start(yaml)];
    await Promise.all([first, second].map((ports) => use(one, ports)));
    for (const node of nodes) {
      for (const pid of nodeProcesses(node.pid!)) {
        written[`process ${pid}`] = readFileSync(`/proc/${pid}/cmdline`, 'latin1');
      }
    }
    one.check(zoo);
    one.check(yaml, '--json');

    one.write('password', SECRETS['wrong key store']);
    await Promise.all(nodes.map((node) => node.waitForOutput(/the password is wrong/)));
    one.check(zoo);
    await Promise.all(nodes.map((node) => node.end('SIGTERM')));
    expect((await one.start(zoo)).output).toContain('the password is wrong');
    one.collect('zoo-data', 'yaml-data');

    const key = /PRIVATE KEY-----\n(.*)\n/.exec(readFileSync(files.server, 'utf8'))![1]!;
    const all = Object.entries({ ...SECRETS, 'private key': key });
    const leaks = Object.entries(written).flatMap(([place, text]) =>
      all.filter(([, secret]) => text.includes(secret)).map(([what]) => `${what}: ${place}`),
    );
    expect(leaks).toEqual([]);
    // What was searched is what was written.
    const known = ['CN=app', 'root:', 'operation=create', 'wrong', 'serve', 'client_port'];
    const texts = Object.values(written);
    expect(known.filter((word) => !texts.some((text) => text.includes(word)))).toEqual([]);
  },
  TIMEOUT_MS,
);

function zooCfg(
  directory: string,
  [plain, secure, admin]: readonly number[],
  store: string,
  passwordFile: string,
  digest: string,
): string {
  return [
    `dataDir=${directory}/zoo-data`,
    `clientPort=${plain}`,
    `clientPortAddress=${HOST}`,
    `secureClientPort=${secure}`,
    `secureClientPortAddress=${HOST}`,
    `ssl.keyStore.location=${store}`,
    `ssl.keyStore.passwordPath=${passwordFile}`,
    `ssl.trustStore.location=${directory}/ca.pem`,
    `ssl.trustStore.password=${STORE_PASSWORD}`,
    `DigestAuthenticationProvider.superDigest=${digest}`,
    '4lw.commands.whitelist=*',
    `admin.serverPort=${admin}`,
    `admin.serverAddress=${HOST}`,
    'audit.enable=true',
  ].join('\n');
}

function yamlOf(
  ca: string,
  [plain, secure, admin]: readonly number[],
  store: string,
  passwordFile: string,
  digest: string,
): string {
  return `nodeId: 1
dataDir: yaml-data
client: { address: ${HOST}, port: ${plain} }
admin: { address: ${HOST}, port: ${admin} }
audit: { file: yaml-data/audit.json, format: json, events: [logins, sessions, admin] }
tls:
  key: ${store}
  ca: ${ca}
  passwordFile: ${passwordFile}
  clients: { address: ${HOST}, port: ${secure} }
digest: { superUser: '${digest}' }
sasl:
  users: { ann: ${SECRETS['SASL user']}, super: ${SECRETS['SASL super user']} }
  superUsers: [super]
fourLetterWords: ['*']
log: { level: debug }
`;
}
