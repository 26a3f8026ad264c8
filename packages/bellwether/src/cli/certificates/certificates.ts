import { resolve } from 'node:path';
import { EXIT_DONE } from '../../common/exit-codes.ts';
import { shellWord } from '../../common/printed-commands.ts';
import { textTable } from '../../common/text/text-table.ts';
import { UserError } from '../../common/user-error.ts';
import { Authority, type IssuedFile, type Subscriber } from '../../tls/authority.ts';
import { KeyFileError } from '../../tls/key-file-error.ts';

export interface CertificatesOptions {
  readonly out: string;
  /** For each node, its host name followed by its aliases. */
  readonly node?: readonly (readonly string[])[];
  readonly client?: readonly string[];
  readonly days: number;
  readonly json: boolean;
}

/** The conventional TLS port for ZooKeeper clients. */
const SECURE_PORT = 2281;

/** @throws UserError */
export function makeCertificates(options: CertificatesOptions): number {
  const subscribers = subscribersOf(options);
  if (subscribers.length === 0) {
    throw new UserError('nothing to create: specify --node or --client', 2);
  }
  try {
    const authority = new Authority(resolve(options.out), options.days, Date.now());
    const files = subscribers.map((each) => authority.issue(each, options.days));
    const text = options.json ? jsonOf(authority, files) : textOf(authority, files);
    process.stdout.write(`${text}\n`);
    return EXIT_DONE;
  } catch (error) {
    throw error instanceof KeyFileError ? new UserError(error.message) : error;
  }
}

function subscribersOf({ node = [], client = [] }: CertificatesOptions): readonly Subscriber[] {
  const nodes = node.map((hosts) => ({ kind: 'node', name: hosts[0] ?? '', hosts }) as const);
  const clients = client.map((name) => ({ kind: 'client', name, hosts: [] }) as const);
  const names = [...nodes, ...clients].map(({ kind, name }) => `--${kind} ${name}`);
  const twice = names.find((name, at) => names.indexOf(name) !== at);
  if (twice !== undefined) throw new UserError(`${twice} is given twice: remove one`, 2);
  return [...nodes, ...clients];
}

const dayOf = (timeMs: number): string => new Date(timeMs).toISOString().slice(0, 10);

function jsonOf(authority: Authority, files: readonly IssuedFile[]): string {
  const { certificateFile, keyFile, endMs, isNew } = authority;
  const certificates = files.map(({ kind, name, hosts, file, endMs, isRenewed }) => ({
    kind,
    name,
    hosts,
    file,
    isRenewed,
    expiresAt: new Date(endMs).toISOString(),
  }));
  const expiresAt = new Date(endMs).toISOString();
  const ca = { certificateFile, keyFile, isNew, expiresAt };
  return JSON.stringify({ ca, certificates }, undefined, 2);
}

function textOf(authority: Authority, files: readonly IssuedFile[]): string {
  const { certificateFile, keyFile, isNew } = authority;
  const rows = [
    ['file', 'contents', 'valid until'],
    [certificateFile, isNew ? 'new CA' : 'existing CA', dayOf(authority.endMs)],
    [keyFile, 'CA key: signs new certificates, so keep it off the servers', ''],
    ...files.map((each) => [each.file, whatIs(each), dayOf(each.endMs)]),
  ];
  const node = files.find(({ kind }) => kind === 'node');
  const client = files.find(({ kind }) => kind === 'client');
  return [
    ...textTable(rows, ['left', 'left', 'left']),
    ...(node === undefined ? [] : nodeSettings(node.file, certificateFile)),
    ...(client === undefined ? [] : clientSettings(client, certificateFile)),
  ].join('\n');
}

function whatIs({ kind, name, hosts, isRenewed }: IssuedFile): string {
  const whom = kind === 'node' ? `node ${hosts.join(', ')}` : `client ${name}`;
  return `${isRenewed ? 'renewed: ' : ''}key and certificate of ${whom}`;
}

/** Quotes a path only if YAML requires it. */
const yamlText = (path: string): string => (/^[\w./-]+$/.test(path) ? path : JSON.stringify(path));

/** Example settings for TLS between nodes, and for clients on a separate port. */
function nodeSettings(own: string, ca: string): readonly string[] {
  const stores = (prefix: string): readonly string[] => [
    `  ${prefix}.keyStore.location=${own}`,
    `  ${prefix}.trustStore.location=${ca}`,
  ];
  return [
    '',
    "Copy ca.pem and each node's own file to that node, and add them to its configuration. In YAML:",
    '  tls:',
    `    key: ${yamlText(own)}`,
    `    ca: ${yamlText(ca)}`,
    `    clients: { port: ${SECURE_PORT} }`,
    'or in zoo.cfg:',
    `  secureClientPort=${SECURE_PORT}`,
    ...stores('ssl'),
    '  sslQuorum=true',
    ...stores('ssl.quorum'),
  ];
}

function clientSettings({ name, file }: IssuedFile, ca: string): readonly string[] {
  return [
    '',
    `A client needs its own file and ca.pem. In ACLs, ${name} is x509:CN=${name}. This command:`,
    `  bellwether ls / --server HOST:${SECURE_PORT} --ca ${shellWord(ca)} --cert ${shellWord(file)}`,
    "ZooKeeper's Java client:",
    '  -Dzookeeper.client.secure=true',
    '  -Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty',
    `  -Dzookeeper.ssl.keyStore.location=${file}`,
    `  -Dzookeeper.ssl.trustStore.location=${ca}`,
  ];
}
