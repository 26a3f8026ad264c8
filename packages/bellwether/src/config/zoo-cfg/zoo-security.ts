/*
 * All of ZooKeeper's keys for authentication, authorization and encryption.
 * docs/reference/security.md has the same table, with reasons. A key that asks for unsupported
 * protection is an error, and is never ignored.
 */
import { isOff } from '../booleans.ts';
import type { Findings } from '../findings.ts';
import type { Property } from '../properties.ts';

/** The unsupported kinds of protection. */
const BETWEEN_NODES = 'SASL between nodes without TLS';
type Missing = typeof BETWEEN_NODES | 'custom Java authentication classes';

/**
 * - works: the key has the same effect as in ZooKeeper.
 * - no effect: ignoring it does not weaken security.
 * - anything else: the unsupported protection; enabling the key is an error.
 */
export type SecurityVerdict = 'works' | 'no effect' | Missing;

/** A trailing dot marks a prefix. */
export const SECURITY_KEYS: Readonly<Record<string, SecurityVerdict>> = {
  '4lw.commands.whitelist': 'works',
  'admin.enableServer': 'works',
  'admin.forceHttps': 'works',
  'admin.names': 'works',
  'admin.needClientAuth': 'works',
  'admin.portUnification': 'works',
  'admin.restore.enabled': 'works',
  'admin.serverAddress': 'works',
  'admin.snapshot.enabled': 'works',
  allowSaslFailedClients: 'works',
  'client.portUnification': 'works',
  clientPortAddress: 'works',
  'DigestAuthenticationProvider.digestAlg': 'works',
  'DigestAuthenticationProvider.enabled': 'works',
  'DigestAuthenticationProvider.superDigest': 'works',
  'enforce.auth.enabled': 'works',
  'enforce.auth.schemes': 'works',
  portUnification: 'works',
  reconfigEnabled: 'works',
  'sasl.serverconfig': 'works',
  'SASLAuthenticationProvider.superPassword': 'works',
  secureClientPort: 'works',
  secureClientPortAddress: 'works',
  sessionRequireClientSASLAuth: 'works',
  'ssl.ciphersuites': 'works',
  'ssl.clientAuth': 'works',
  'ssl.crl': 'works',
  'ssl.keyStore.': 'works',
  'ssl.ocsp': 'works',
  'ssl.quorum.ciphersuites': 'works',
  'ssl.quorum.clientAuth': 'works',
  'ssl.quorum.crl': 'works',
  'ssl.quorum.hostnameVerification': 'works',
  'ssl.quorum.keyStore.': 'works',
  'ssl.quorum.ocsp': 'works',
  'ssl.quorum.peerNames': 'works',
  'ssl.quorum.trustStore.': 'works',
  'ssl.trustStore.': 'works',
  sslQuorum: 'works',
  superUser: 'works',
  'superUser.': 'works',
  'X509AuthenticationProvider.superUser': 'works',

  'quorum.auth.enableSasl': 'SASL between nodes without TLS',
  'quorum.auth.learnerRequireSasl': 'SASL between nodes without TLS',
  'quorum.auth.serverRequireSasl': 'SASL between nodes without TLS',
  'authProvider.': 'custom Java authentication classes',
  'ssl.authProvider': 'custom Java authentication classes',
  'ssl.context.supplier.class': 'custom Java authentication classes',
  'ssl.quorum.context.supplier.class': 'custom Java authentication classes',

  'client.certReload': 'no effect',
  'client.secure': 'no effect',
  ensembleAuthName: 'no effect',
  'fips-mode': 'no effect',
  'IPAuthenticationProvider.usexforwardedfor': 'no effect',
  jaasLoginRenew: 'no effect',
  'kerberos.': 'no effect',
  letAnySaslUserDoX: 'no effect',
  'netty.server.': 'no effect',
  'quorum.auth.': 'no effect',
  requireClientAuthScheme: 'no effect',
  requireKerberosConfig: 'no effect',
  'sasl.': 'no effect',
  'security.auth_to_local': 'no effect',
  'ssl.': 'no effect',
  sslQuorumReloadCertFiles: 'no effect',
};

/** True if a key takes effect or is rejected. */
export function hasEffect(key: string): boolean {
  const verdict = SECURITY_KEYS[securityKeyOf(key) ?? ''];
  return verdict !== undefined && verdict !== 'no effect';
}

/** ZooKeeper's own providers, which are all built in. */
const PROVIDER_CLASS =
  /^(org\.apache\.zookeeper\.server\.auth\.(Digest|IP|SASL|X509)AuthenticationProvider|x509)$/;

/** An exact match, or else the longest prefix. */
function securityKeyOf(key: string): string | undefined {
  if (Object.hasOwn(SECURITY_KEYS, key)) return key;
  return Object.keys(SECURITY_KEYS)
    .filter((one) => one.endsWith('.') && key.startsWith(one))
    .sort((a, b) => b.length - a.length)[0];
}

/** The verdict on a key; undefined if it is unrelated to security. */
export function securityVerdictOn({ key, value }: Property): SecurityVerdict | undefined {
  const known = securityKeyOf(key);
  const isProvider = known === 'authProvider.' || known === 'ssl.authProvider';
  if (isProvider && PROVIDER_CLASS.test(value)) return 'works';
  return known === undefined ? undefined : SECURITY_KEYS[known];
}

const ADVICE =
  'sslQuorum=true authenticates the nodes; remove the other keys only if the cluster is safe without them';

/**
 * Reports all unsupported protection in one error.
 *
 * @param hasPeerTls whether peers use mutual TLS, which protects as well as SASL
 */
export function refuseMissingProtection(
  properties: readonly Property[],
  hasPeerTls: boolean,
  findings: Findings,
): void {
  const asked = new Map<SecurityVerdict, string[]>();
  let first: Property | undefined;
  for (const property of properties) {
    const verdict = securityVerdictOn(property);
    if (verdict === undefined || verdict === 'works' || verdict === 'no effect') continue;
    if (isOff(property.value) || (hasPeerTls && verdict === BETWEEN_NODES)) continue;
    first ??= property;
    asked.set(verdict, [...(asked.get(verdict) ?? []), property.key]);
  }
  if (first === undefined) return;
  const missing = [...asked].map(([what, keys]) => `${what} (${keys.join(', ')})`).join('; ');
  const advice = `${missing}. ${ADVICE}`;
  findings.error(first.place, 'unsupported security settings', advice);
}
