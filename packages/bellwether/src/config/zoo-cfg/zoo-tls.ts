import { isHost, type ListenConfig, PORT_MAX } from '../../common/addresses.ts';
import type {
  AdminTlsConfig,
  ClientTlsConfig,
  PeerTlsConfig,
  SecurityConfig,
  TlsConfig,
} from '../../tls/security-config.ts';
import type { Findings, Place } from '../findings.ts';
import type { ZooMember } from './zoo-members.ts';
import type { ZooSettings } from './zoo-settings.ts';
import { readZooCiphers, readZooStores, refuseRevocation, type StorePrefix } from './zoo-stores.ts';

const CALLERS = ['need', 'want', 'none'] as const;

/** Reads the TLS settings for clients, peers and the admin server. */
export function readZooSecurity(
  settings: ZooSettings,
  own: ZooMember | undefined,
  hasAdmin: boolean,
  findings: Findings,
): SecurityConfig | undefined {
  const clients = readClients(settings, own, findings);
  const peers = readPeers(settings, findings);
  const admin = hasAdmin ? readAdmin(settings, clients, findings) : undefined;
  if (clients === undefined && peers === undefined && admin === undefined) return undefined;
  const superSubject = settings.text('X509AuthenticationProvider.superUser')?.value || undefined;
  return { clients, peers, admin, superSubject };
}

function readClients(
  settings: ZooSettings,
  own: ZooMember | undefined,
  findings: Findings,
): ClientTlsConfig | undefined {
  const listen = readSecurePort(settings, own, findings);
  const isUnified = settings.switch('client.portUnification') === true;
  if (listen === undefined && !isUnified) return undefined;
  const place = placeOf(settings, ['secureClientPort', 'client.portUnification']);
  const tls = readTls(settings, 'ssl', place, findings);
  return tls && { ...tls, listen, otherPort: isUnified ? 'both' : 'plain' };
}

function readSecurePort(
  settings: ZooSettings,
  own: ZooMember | undefined,
  findings: Findings,
): ListenConfig | undefined {
  const address = settings.text('secureClientPortAddress')?.value || undefined;
  if (address !== undefined && !isHost(address)) {
    const place = placeOf(settings, ['secureClientPortAddress']);
    const what = `secureClientPortAddress is "${address}"`;
    findings.error(place, what, 'it must be a host name or an IP address');
  }
  if (own?.secureClient !== undefined) return own.secureClient;
  const text = settings.text('secureClientPort');
  if (text === undefined || text.value === '') return undefined;
  const port = settings.whole('secureClientPort', 0, PORT_MAX);
  return port === undefined ? undefined : { address, port };
}

/** An ensemble enables TLS in three steps: accept both, connect over TLS, then accept only TLS. */
function readPeers(settings: ZooSettings, findings: Findings): PeerTlsConfig | undefined {
  const isUsed = settings.switch('sslQuorum') === true;
  const isUnified = settings.switch('portUnification') === true;
  if (!isUsed && !isUnified) return undefined;
  const place = placeOf(settings, ['sslQuorum', 'portUnification']);
  const tls = readTls(settings, 'ssl.quorum', place, findings);
  if (tls === undefined) return undefined;
  const { files, ciphers } = tls;
  return {
    files,
    ciphers,
    call: isUsed ? 'tls' : 'plain',
    accept: isUnified ? 'both' : 'tls',
    checkNames: settings.switch('ssl.quorum.hostnameVerification') !== false,
    peerNames: settings.text('ssl.quorum.peerNames')?.value.match(/[^\s,]+/g) ?? undefined,
  };
}

/**
 * ZooKeeper's admin server uses the peers' stores. If clients have certificates it must recognize
 * those, so by default it offers HTTPS with the clients' stores.
 */
function readAdmin(
  settings: ZooSettings,
  clients: ClientTlsConfig | undefined,
  findings: Findings,
): AdminTlsConfig | undefined {
  const trustStore = clients?.callers === 'none' ? undefined : clients?.files.trustStore;
  const isForced = settings.switch('admin.forceHttps') === true;
  const isNeeded = settings.switch('admin.needClientAuth') === true;
  const isUnified = settings.switch('admin.portUnification');
  if (!isForced && isUnified !== true) {
    if (isNeeded) {
      const place = placeOf(settings, ['admin.needClientAuth']);
      const advice = 'add admin.forceHttps=true, because client certificates need HTTPS';
      findings.error(place, 'admin.needClientAuth is true, but HTTPS is off', advice);
    }
    if (clients === undefined || trustStore === undefined || isUnified === false) return undefined;
    return { files: clients.files, ciphers: clients.ciphers, callers: 'want', accept: 'both' };
  }
  const place = placeOf(settings, ['admin.forceHttps', 'admin.portUnification']);
  const tls = readTls(settings, 'ssl.quorum', place, findings);
  if (tls === undefined) return undefined;
  const accept = isForced ? 'tls' : 'both';
  if (isNeeded) return { ...tls, callers: 'need', accept };
  if (trustStore !== undefined) {
    return { ...tls, files: { ...tls.files, trustStore }, callers: 'want', accept };
  }
  const hasSuperSubject = Boolean(settings.text('X509AuthenticationProvider.superUser')?.value);
  return { ...tls, callers: hasSuperSubject ? 'want' : 'none', accept };
}

function readTls(
  settings: ZooSettings,
  prefix: StorePrefix,
  place: Place,
  findings: Findings,
): TlsConfig | undefined {
  refuseRevocation(settings, prefix, findings);
  const files = readZooStores(settings, prefix, findings);
  const callers = readCallers(settings, prefix, findings);
  const ciphers = readZooCiphers(settings, prefix, findings);
  const missing = [
    ...(files.keyStore === undefined ? ['keyStore'] : []),
    ...(files.trustStore === undefined && callers === 'need' ? ['trustStore'] : []),
  ].map((store) => `${prefix}.${store}.location`);
  if (missing.length > 0) {
    const what = `TLS is enabled, but ${missing.join(' and ')} ${missing.length === 1 ? 'is' : 'are'} missing`;
    findings.error(place, what, '"bellwether certificates" can create certificates');
    return undefined;
  }
  return { files, callers, ciphers };
}

/** Clients need a certificate unless the file says otherwise; nodes always do. */
function readCallers(
  settings: ZooSettings,
  prefix: StorePrefix,
  findings: Findings,
): TlsConfig['callers'] {
  const key = `${prefix}.clientAuth`;
  const text = settings.text(key);
  if (text === undefined || text.value === '') return 'need';
  const callers = CALLERS.find((one) => one === text.value.toLowerCase());
  if (callers === undefined) {
    findings.error(text.place, `${key} is "${text.value}"`, `it must be ${CALLERS.join(', ')}`);
  } else if (prefix === 'ssl.quorum' && callers !== 'need') {
    const advice = 'nodes always require certificates from each other';
    findings.warn(text.place, `${key}=${text.value} has no effect`, advice);
  }
  return prefix === 'ssl.quorum' ? 'need' : (callers ?? 'need');
}

function placeOf(settings: ZooSettings, keys: readonly string[]): Place {
  const property = keys.map((key) => settings.property(key)).find((one) => one !== undefined);
  return property?.place ?? settings.filePlace;
}
