/* Every command that speaks to a cluster, and the dashboard, in each documented security setup. */
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { join } from 'node:path';
import { lookupIn, names } from '@bellwether/basics';
import { BUILT_COMMAND, findFreePorts, NameServer, ServerProcess } from '@bellwether/testbed';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { digestId } from '../../src/zookeeper/connections/digest-scheme.ts';
import { outcomeOf } from '../support/outcome.ts';
import { scratchDirectory } from '../support/scratch.ts';

const IDS = [1, 2];
const hostOf = (id: number): string => `db${id}.example`;
const WAIT = { timeout: 20_000 };
const SUPER = 'root:secret';

interface Node {
  readonly id: number;
  readonly client: number;
  readonly admin: number;
  readonly peers: readonly number[];
}

/** The files of `bellwether certificates`; `@name` in a flag or setting stands for one. */
type Flags = readonly string[];
const CA = ['--ca', '@ca'];
const APP = [...CA, '--cert', '@client-app'];

interface Setup {
  readonly file: 'node.yaml' | 'zoo.cfg';
  readonly settings: (node: Node) => string;
  /** For every command. */
  readonly tls: Flags;
  /** For the commands that log in. */
  readonly login?: Flags;
  /** For the commands that use the admin server. */
  readonly adminTls?: Flags;
  readonly browser: { readonly scheme: 'http' | 'https'; cert?: string; login?: string };
}

function yaml(more: (node: Node) => object): Pick<Setup, 'file' | 'settings'> {
  const settings = (node: Node): string =>
    JSON.stringify({
      nodeId: node.id,
      dataDir: `data-${node.id}`,
      peers: IDS.map((id, at) => ({ id, host: hostOf(id), port: node.peers[at] })),
      client: { reconfig: true },
      admin: { port: node.admin },
      digest: { superUser: digestId(SUPER, 'SHA1') },
      ...more(node),
    });
  return { file: 'node.yaml', settings };
}

function zooCfg(...more: readonly string[]): Pick<Setup, 'file' | 'settings'> {
  const settings = ({ id, client, admin, peers }: Node): string =>
    [
      `dataDir=data-${id}`,
      `secureClientPort=${client}`,
      `admin.serverPort=${admin}`,
      'reconfigEnabled=true',
      'sslQuorum=true',
      `DigestAuthenticationProvider.superDigest=${digestId(SUPER, 'SHA1')}`,
      ...IDS.map((one, at) => `server.${one}=${hostOf(one)}:${peers[at]}:${at + 1}`),
      ...['ssl', 'ssl.quorum'].flatMap((prefix) => [
        `${prefix}.keyStore.location=@node-${hostOf(id)}`,
        `${prefix}.trustStore.location=@ca`,
      ]),
      ...more,
    ].join('\n');
  return { file: 'zoo.cfg', settings };
}

const keys = ({ id }: Node): object => ({ key: `@node-${hostOf(id)}`, ca: '@ca' });
const tls = (node: Node, more = {}, clients = {}): object => ({
  tls: { ...keys(node), clients: { port: node.client, ...clients }, ...more },
});

const SETUPS: Readonly<Record<string, Setup>> = {
  'client certificates': {
    ...yaml((node) => tls(node)),
    tls: APP,
    browser: { scheme: 'https', cert: '@client-app' },
  },
  "the chart: a node's certificate in the pod, and the dashboard by a forwarded port": {
    ...yaml((node) => tls(node)),
    tls: [...CA, '--cert', `@node-${hostOf(1)}`],
    browser: { scheme: 'http', login: SUPER },
  },
  'a super subject, x509 required, and HTTPS only on all addresses': {
    ...yaml((node) => ({
      ...tls(node, { superSubject: 'CN=app', admin: 'required' }),
      client: { reconfig: true, requiredSchemes: ['x509'] },
      admin: { address: '0.0.0.0', port: node.admin },
    })),
    tls: APP,
    browser: { scheme: 'https', cert: '@client-app' },
  },
  'client certificates, and an admin server without TLS': {
    ...yaml((node) => tls(node, { admin: 'off' })),
    tls: APP,
    login: ['--auth', SUPER],
    browser: { scheme: 'http', login: SUPER },
  },
  'optional client certificates, on one port with plaintext': {
    ...yaml((node) => ({
      tls: { ...keys(node), clients: { plainPort: 'both', certificates: 'want' } },
      client: { port: node.client, reconfig: true },
    })),
    tls: CA,
    browser: { scheme: 'http' },
  },
  'SASL required, no client certificates': {
    ...yaml((node) => ({
      ...tls(node, {}, { certificates: 'none' }),
      client: { reconfig: true, requiredSchemes: ['sasl'] },
      sasl: { users: { ann: 'p:w' } },
    })),
    tls: CA,
    login: ['--sasl', 'ann:p:w'],
    browser: { scheme: 'https', login: 'ann:p:w' },
  },
  'plaintext clients with digest required, and HTTPS only': {
    ...yaml((node) => ({
      tls: { ...keys(node), admin: 'required' },
      client: { port: node.client, reconfig: true, requiredSchemes: ['digest'] },
    })),
    tls: [],
    login: ['--auth', 'ann:secret'],
    adminTls: ['--admin-ca', '@ca'],
    browser: { scheme: 'https', login: 'ann:secret' },
  },
  'zoo.cfg with secureClientPort': {
    ...zooCfg(),
    tls: APP,
    browser: { scheme: 'https', cert: '@client-app' },
  },
  'zoo.cfg with admin.needClientAuth': {
    ...zooCfg('admin.portUnification=true', 'admin.needClientAuth=true'),
    tls: APP,
    browser: { scheme: 'https', cert: '@client-app' },
  },
  'zoo.cfg with admin.forceHttps': {
    ...zooCfg('admin.forceHttps=true'),
    tls: APP,
    browser: { scheme: 'https', cert: '@client-app' },
  },
};

class Site {
  readonly directory = scratchDirectory(
    Object.fromEntries(IDS.map((id) => [`data-${id}/myid`, String(id)])),
  );
  readonly setup: Setup;
  readonly nodes: readonly Node[];

  private constructor(setup: Setup, ports: readonly number[]) {
    this.setup = setup;
    const peers = ports.slice(0, 2);
    this.nodes = IDS.map((id) => ({
      id,
      peers,
      client: ports[2 * id]!,
      admin: ports[2 * id + 1]!,
    }));
  }

  static async start(setup: Setup): Promise<Site> {
    const dns = await NameServer.start();
    for (const id of IDS) dns.addresses.set(hostOf(id), ['127.0.0.1']);
    vi.stubEnv('BELLWETHER_DNS', dns.place);
    onTestFinished(() => {
      vi.unstubAllEnvs();
      dns.close();
    });
    const site = new Site(setup, await findFreePorts(6));
    const subjects = [...IDS.flatMap((id) => ['--node', hostOf(id)]), '--client', 'app'];
    await outcomeOf('certificates', '--out', site.directory, ...subjects);
    await Promise.all(site.nodes.map((node) => site.#serve(node)));
    await site.eventually('health');
    return site;
  }

  /** Replaces each `@name`. */
  expand(text: string): string {
    return text.replaceAll(/@([\w.-]+)/g, (_, name: string) => join(this.directory, `${name}.pem`));
  }

  /** Runs a command that has to succeed; `--server` names both nodes unless it is given. */
  async run(...args: Flags): Promise<string> {
    const all = this.nodes.map(({ id, client }) => `${hostOf(id)}:${client}`).join(',');
    const server = args.includes('--server') || args[0] === 'plan' ? [] : ['--server', all];
    const line = [...args, ...server, ...this.setup.tls].map((arg) => this.expand(arg));
    const { code, out, err } = await outcomeOf(...line);
    expect(code, `${line.join(' ')}\n${out}${err}`).toBe(0);
    return out;
  }

  eventually(...args: Flags): Promise<string> {
    return vi.waitFor(() => this.run(...args), WAIT);
  }

  /** The status with which the dashboard answers a request for the root znode. */
  async browse(): Promise<number | undefined> {
    const { scheme, cert, login } = this.setup.browser;
    const read = (name: string): Buffer => readFileSync(this.expand(name));
    const request = (scheme === 'http' ? httpRequest : httpsRequest)({
      host: hostOf(1),
      port: this.nodes[0]!.admin,
      path: '/api/znode?path=/',
      lookup: lookupIn(names),
      agent: false,
      ca: read('@ca'),
      ...(cert && { cert: read(cert), key: read(cert) }),
      ...(login && { auth: login }),
    });
    const [response] = (await once(request.end(), 'response')) as [IncomingMessage];
    return response.resume().statusCode;
  }

  async #serve(node: Node): Promise<void> {
    const file = join(this.directory, `${node.id}-${this.setup.file}`);
    const settings = this.setup.settings(node).replace('data-', `${this.directory}/data-`);
    writeFileSync(file, this.expand(settings));
    const server = new ServerProcess([process.execPath, BUILT_COMMAND, 'serve', file]);
    onTestFinished(() => server.end('SIGKILL'));
    await server.waitForOutput(/listening for clients/);
  }
}

async function useZnodes(site: Site, login: Flags): Promise<void> {
  await site.run('create', '/a', 'old', ...login);
  expect(await site.run('ls', '-l', '/', ...login)).toMatch(/ a\n/);
  await site.run('measure', '--for', '20ms', ...login);
  for (const command of ['status', 'failovers', 'members']) await site.run(command);
  expect(await site.browse()).toBe(200);
}

async function backUpAndRestore(site: Site, login: Flags, admin: Flags): Promise<void> {
  const file = join(site.directory, 'backup');
  await site.run('backup', file, ...admin);
  await site.run('set', '/a', 'new', ...login);
  await site.run('restore', file, '--yes', ...admin);
  await expect.poll(() => site.run('get', '/a', ...login), WAIT).toBe('old');
}

async function useGroups(site: Site, admin: Flags): Promise<void> {
  const added = await site.run('groups', 'add', 'g', '--json', ...admin);
  const [{ servers }] = (JSON.parse(added) as { groups: [{ servers: string }] }).groups;
  const server = servers.split(',')[0]!;
  await site.eventually('backup', join(site.directory, 'g'), '--server', server, ...admin);
  await site.run('groups', 'remove', 'g', '--yes', ...admin);
}

async function moveLeadership(site: Site, admin: Flags): Promise<void> {
  const { nodes, setup } = site;
  await site.eventually('transfer', '--to', '1', ...admin);
  const server = `${hostOf(2)}:${nodes[1]!.client}`;
  // Retried as a pair: on a busy machine node 2 may hand over by itself in between.
  const prepareStop = async (): Promise<string> => {
    await site.run('transfer', '--to', '2', ...admin);
    return site.run('prepare-stop', '--server', server, ...admin);
  };
  await expect.poll(prepareStop, WAIT).toContain('to node 1');
  const url = `${setup.browser.scheme}://${hostOf(1)}:${nodes[0]!.admin}`;
  await site.run('plan', '--measured', url, ...CA);
}

describe('every command and the dashboard work with', () => {
  test.each(Object.entries(SETUPS))('%s', { timeout: 60_000 }, async (_, setup) => {
    const site = await Site.start(setup);
    const { login = [], adminTls = [] } = setup;
    const admin = [...login, ...adminTls];
    await useZnodes(site, login);
    await backUpAndRestore(site, login, admin);
    await useGroups(site, admin);
    await moveLeadership(site, admin);
    await site.run('members', 'remove', '2', ...login, '--auth', SUPER);
  });
});
