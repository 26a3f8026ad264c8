import { isUtf8 } from 'node:buffer';
import { timingSafeEqual } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { certificateOf } from '@bellwether/basics';
import type { Identity } from '@bellwether/protocol';
import { SASL_HEADER } from '../../common/admin-headers.ts';
import { Refusal } from '../../common/refusal.ts';
import { isConfidential, isSecure } from '../../node/http/origin-rule.ts';
import type { Caller } from '../../node/protocol-service.ts';
import { certifiedIdentities } from '../../tls/certified.ts';
import { Credentials } from '../connections/credentials.ts';
import { DigestScheme } from '../connections/digest-scheme.ts';
import type { Reader } from '../reports/visible-paths.ts';
import type { ServerConfig } from '../server-config.ts';

/** A caller with the identities that a client with its address and credentials would have. */
export interface ZookeeperCaller extends Caller {
  /**
   * It sent a password that no scheme accepts. Scheme digest accepts any password, as some user's.
   */
  readonly hasWrongPassword: boolean;
}

/** Accepts a password however it arrived: see `isConfidential`. */
export function callerOf(request: IncomingMessage, settings: ServerConfig): ZookeeperCaller {
  const { socket } = request;
  const { remoteAddress: address = '' } = socket;
  const credentials = new Credentials(address);
  const certificate = isSecure(socket) ? certificateOf(socket) : undefined;
  if (certificate !== undefined) {
    const superSubject = settings.security?.superSubject;
    for (const one of certifiedIdentities(certificate.raw, superSubject)) credentials.add(one);
  }
  let hasWrongPassword = false;
  for (const password of passwordsIn(request)) {
    const bySasl = saslIdentities(password, settings);
    for (const identity of bySasl) credentials.add(identity);
    const byDigest = credentials.authenticate(
      'digest',
      password,
      new DigestScheme(settings.digest),
    );
    hasWrongPassword ||= !byDigest && bySasl.length === 0;
  }
  return { address, identities: credentials.identities, hasWrongPassword };
}

/** The reason why the client ports would reject this caller; undefined if they would accept it. */
function whyNoAccess(caller: ZookeeperCaller, settings: ServerConfig): string | undefined {
  const { requiredSchemes = [], client, security } = settings;
  const hasAnyOf = (schemes: readonly string[]): boolean =>
    caller.identities.some(({ scheme }) => schemes.includes(scheme));
  if (caller.hasWrongPassword) return 'wrong user or password';
  if (requiredSchemes.length > 0 && !hasAnyOf(requiredSchemes)) {
    return `log in: znodes are for users of scheme ${requiredSchemes.join(', ')}`;
  }
  const needsCertificate = client.port === undefined && security?.clients?.callers === 'need';
  // The super user's password also counts: plain HTTP and most browsers present no certificate.
  if (!needsCertificate || hasAnyOf(['x509', 'super'])) return undefined;
  return security.admin === undefined
    ? 'clients need a certificate, and this admin server has no HTTPS (tls.admin): log in as a super user'
    : 'clients need a certificate: present one over HTTPS, or log in as a super user';
}

/** @throws Refusal for a caller that the client ports would reject */
export function checkAccess(caller: ZookeeperCaller, settings: ServerConfig): void {
  const reason = whyNoAccess(caller, settings);
  if (reason !== undefined) throw new Refusal(403, reason);
}

/** The caller as a report's reader. A password that crossed a network in plaintext is ignored. */
export function readerOf(request: IncomingMessage, settings: ServerConfig): Reader {
  const caller = callerOf(request, settings);
  const identities = caller.identities.filter(
    ({ scheme }) => isConfidential(request) || scheme === 'ip',
  );
  return whyNoAccess({ ...caller, identities }, settings) === undefined ? identities : undefined;
}

/** Each `user:password` of a request: `digest ...` is ZooKeeper's form, `Basic` is curl's. */
export function passwordsIn({ headers }: IncomingMessage): readonly Buffer[] {
  return [headers.authorization, headers[SASL_HEADER]].flatMap((header) => {
    const [, scheme = '', proof = ''] = /^(\S+) +(\S.*)$/.exec(String(header ?? '')) ?? [];
    if (scheme.toLowerCase() === 'basic') return [Buffer.from(proof, 'base64')];
    if (scheme.toLowerCase() !== 'digest') return [];
    // A header holds bytes: curl sends UTF-8, Python Latin-1.
    const sent = Buffer.from(proof, 'latin1');
    return [isUtf8(sent) ? sent : Buffer.from(proof, 'utf8')];
  });
}

function saslIdentities(proof: Buffer, settings: ServerConfig): readonly Identity[] {
  const user = proof.toString('utf8').split(':', 1)[0]!;
  const password = settings.saslUsers.get(user);
  if (password === undefined) return [];
  const expected = Buffer.from(`${user}:${password}`);
  if (proof.length !== expected.length || !timingSafeEqual(proof, expected)) return [];
  const identity = { scheme: 'sasl', id: user };
  const isSuper = settings.saslSuperUsers?.includes(user) === true;
  return isSuper ? [{ scheme: 'super', id: user }, identity] : [identity];
}
