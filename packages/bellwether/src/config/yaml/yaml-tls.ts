import { dirname, resolve } from 'node:path';
import type { KeyFiles } from '../../tls/load-keys.ts';
import type {
  AdminTlsConfig,
  ClientTlsConfig,
  PeerTlsConfig,
  SecurityConfig,
} from '../../tls/security-config.ts';
import type { Findings } from '../findings.ts';
import { type Settings, tlsSchema } from '../settings-schema.ts';
import type { YamlDocument } from './yaml-document.ts';

type Tls = NonNullable<Settings['tls']>;

/** The steps for enabling TLS between peers, each applied by a rolling restart. */
const PEERS = {
  accepted: { call: 'plain', accept: 'both' },
  preferred: { call: 'tls', accept: 'both' },
  required: { call: 'tls', accept: 'tls' },
} as const;

/**
 * All ports share one set of files. The client port stays plaintext unless configured; peers
 * default to TLS.
 */
export function resolveSecurity(settings: Settings, file: string): SecurityConfig | undefined {
  const { tls } = settings;
  if (tls === undefined) return undefined;
  const files = filesOf(tls, dirname(file));
  return {
    superSubject: tls.superSubject,
    clients: clientsOf(tls, files),
    peers: (settings.peers ?? settings.discovery) && peersOf(tls, files),
    admin: settings.admin && adminOf(tls, files),
  };
}

function filesOf(tls: Tls, directory: string): KeyFiles {
  const { password, passwordFile } = tls;
  const passwordPath = passwordFile && resolve(directory, passwordFile);
  const storeOf = (path: string | undefined) =>
    path === undefined ? undefined : { path: resolve(directory, path), password, passwordPath };
  return {
    keyStore: storeOf(tls.key),
    certificates: storeOf(tls.certificate),
    trustStore: storeOf(tls.ca),
    revocationLists: tls.revocationLists?.map((list) => resolve(directory, list)),
  };
}

function clientsOf({ clients, ciphers }: Tls, files: KeyFiles): ClientTlsConfig | undefined {
  if (clients === undefined) return undefined;
  const { port, address, certificates = 'need', plainPort = 'plain' } = clients;
  return {
    files,
    ciphers,
    callers: certificates,
    listen: port === undefined ? undefined : { address, port },
    otherPort: plainPort,
  };
}

function peersOf(tls: Tls, files: KeyFiles): PeerTlsConfig | undefined {
  const { peers = 'required', checkNames = true, peerNames, ciphers } = tls;
  return peers === 'off' ? undefined : { ...PEERS[peers], files, ciphers, checkNames, peerNames };
}

function adminOf({ admin = 'accepted', superSubject, clients, ciphers }: Tls, files: KeyFiles) {
  if (admin === 'off') return undefined;
  // A request for a certificate can make a browser prompt its user: ask only where one counts.
  const identifiesClients = clients !== undefined && clients.certificates !== 'none';
  const callers = identifiesClients || superSubject !== undefined ? 'want' : 'none';
  const accept = admin === 'required' ? 'tls' : 'both';
  return { files, ciphers, callers, accept } satisfies AdminTlsConfig;
}

/** Verifying other parties' certificates needs a CA. */
export function checkTls(
  document: YamlDocument,
  root: Readonly<Record<string, unknown>>,
  findings: Findings,
): void {
  const parsed = tlsSchema.safeParse(root['tls']);
  if (!parsed.success) return;
  const { ca, clients, peers } = parsed.data;
  const asksClients = clients !== undefined && (clients.certificates ?? 'need') !== 'none';
  const asksPeers = (root['peers'] ?? root['discovery']) !== undefined && peers !== 'off';
  if (ca === undefined && (asksClients || asksPeers)) {
    const advice =
      'set it to the certificate of the CA that signs the certificates of peers and clients';
    findings.error(document.placeOfKey(['tls']), 'tls.ca is missing', advice);
  }
  if (clients !== undefined && clients.port === undefined && clients.plainPort !== 'both') {
    const advice = 'set a TLS port, or let the plaintext port accept both (plainPort: both)';
    findings.error(
      document.placeOf(['tls', 'clients']),
      'there is no TLS port for clients',
      advice,
    );
  }
  const { address } = (root['client'] ?? {}) as { readonly address?: unknown };
  const isNarrowed = typeof address === 'string' && !['0.0.0.0', '::'].includes(address);
  if (isNarrowed && clients?.port !== undefined && clients.address === undefined) {
    findings.warn(
      document.placeOf(['tls', 'clients']),
      'the TLS port listens on all interfaces, because client.address does not apply to it',
      `set tls.clients.address to "${address}", or to "0.0.0.0" if that is intended`,
    );
  }
}
