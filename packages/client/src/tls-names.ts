import { closest } from '@bellwether/basics';
import { refuse } from './given.ts';

/** The options of `tls.connect`, with those that it hands to its context and its socket. */
const NAMES: readonly string[] = `
  ca cert key passphrase pfx crl servername checkServerIdentity rejectUnauthorized secureContext
  ciphers minVersion maxVersion secureProtocol secureOptions sigalgs ecdhCurve dhparam minDHSize
  honorCipherOrder allowPartialTrustChain clientCertEngine privateKeyEngine privateKeyIdentifier
  session sessionIdContext sessionTimeout ticketKeys pskCallback requestCert requestOCSP enableTrace
  ALPNProtocols ALPNCallback SNICallback certificateCompression host port path socket lookup family
  hints timeout signal localAddress localPort keepAlive keepAliveInitialDelay noDelay allowHalfOpen
  highWaterMark onread blockList autoSelectFamily autoSelectFamilyAttemptTimeout
`
  .trim()
  .split(/\s+/);

/** `node:tls` ignores unknown options: with `CA` for `ca` it would trust the public authorities. */
export function checkTlsNames(given: object): void {
  const name = Object.keys(given).find((each) => !NAMES.includes(each));
  if (name === undefined) return;
  const meant = closest(name, NAMES);
  const hint = meant === undefined ? 'it takes those of node:tls' : `did you mean "${meant}"?`;
  refuse(`there is no option "${name}" in tls: ${hint}`);
}
