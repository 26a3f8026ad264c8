import { constants, createPrivateKey, type X509Certificate } from 'node:crypto';
import { createSecureContext, type SecureContextOptions } from 'node:tls';
import {
  allowsUsage,
  certificatesIn,
  chainOf,
  contextOptions,
  datedCertificate,
  datedList,
  dayOf,
  endMsOf,
  isEveryInterface,
  isIssuedBy,
  kindOf,
  pinsNodes,
  problemInOptions,
  realTime,
  splitLists,
  type DatedCertificate,
  type Given,
  type KeyMaterial,
  type KnownOptions,
} from '@bellwether/basics';
import { assert } from '../assert.ts';
import { ClusterError } from '../errors.ts';
import { refusalAsPeer } from './peer-identity.ts';
import type { PeerTls } from './peer-tls.ts';

const TLS: KnownOptions<PeerTls> = {
  material: true,
  call: ['tls', 'plain'],
  accept: ['tls', 'plain', 'both'],
  checkNames: true,
  ciphers: true,
  peerNames: true,
};
const MATERIAL: KnownOptions<KeyMaterial> = { key: true, cert: true, ca: true, crl: true };

type Problems = readonly string[];

/** Validates a node's `tls` option. The messages contain none of its values. */
export function problemsInTls(tls: PeerTls): Problems {
  const problem = problemInOptions(tls, TLS);
  if (problem !== undefined) return [`tls: ${problem}`];
  const { checkNames = true, peerNames = [] } = tls;
  const areNames = Array.isArray(peerNames) && peerNames.every((name) => typeof name === 'string');
  const isBoolean = typeof checkNames === 'boolean';
  return [
    ...(isBoolean ? [] : [`tls.checkNames: must be true or false, but is ${kindOf(checkNames)}`]),
    ...(areNames ? [] : ["tls.peerNames: must be an array of names, such as ['db*.example']"]),
    ...problemsInMaterial(tls.material, tls.ciphers).map((each) => `tls.${each}`),
  ];
}

/**
 * Rejects a renewal that would leave the node worse off.
 *
 * @param tls the option with which the node was started
 * @param host the host by which its peers know it
 * @throws ClusterError BAD_OPTIONS, listing every problem
 */
export function checkRenewal(
  tls: PeerTls | undefined,
  material: Given<KeyMaterial>,
  host?: string,
): void {
  if (tls === undefined) throw badOptions(['this node was started without `tls`']);
  checkMaterial(material, tls.ciphers);
  const endMs = expiryMsOf(material);
  if (endMs < realTime.wallMs()) throw badOptions([`material.cert: it expired on ${dayOf(endMs)}`]);
  const own = ownCertificate(material);
  const missing = (['serverAuth', 'clientAuth'] as const).find((each) => !allowsUsage(own, each));
  if (missing !== undefined)
    throw badOptions([`material.cert: its extendedKeyUsage lacks ${missing}, which peers require`]);
  // The peers' settings may differ, so a rule counts only if the node's first material met it.
  if (!trustsItself(material) && trustsItself(tls.material))
    throw badOptions([
      'material.cert: no CA in material.ca has signed it: add its CA or its chain',
    ]);
  const refusal = refusalOfOwnName(tls, material, host);
  if (refusal !== undefined && refusalOfOwnName(tls, tls.material, host) === undefined)
    throw badOptions([`material.cert: ${refusal}`]);
}

function trustsItself(material: Given<KeyMaterial>): boolean {
  const trusted = (material.ca ?? []).flatMap(certificatesIn);
  return (
    pinsNodes(ownCertificate(material), trusted) ||
    chainIn(material).some((each) => trusted.some((ca) => isIssuedBy(each, ca)))
  );
}

function refusalOfOwnName(tls: PeerTls, material: Given<KeyMaterial>, host: string | undefined) {
  const hosts = host === undefined || isEveryInterface(host) ? [] : [host];
  if (hosts.length === 0 && tls.checkNames !== false) return undefined;
  const own = ownCertificate(material);
  return refusalAsPeer(own, 'this node', { claimed: hosts, members: hosts }, { ...tls, own });
}

/** @throws ClusterError BAD_OPTIONS if no connection could be made with this material */
export function checkMaterial(material: Given<KeyMaterial>, ciphers: string | undefined): void {
  const problems = problemsInMaterial(material, ciphers);
  if (problems.length > 0) throw badOptions(problems);
}

const badOptions = (problems: Problems): ClusterError =>
  new ClusterError('BAD_OPTIONS', problems.join('; '));

/** Describes the TLS settings for the startup log. */
export function describeTls({ call = 'tls', accept = 'tls', material }: PeerTls): string {
  const endMs = expiryMsOf(material);
  const day = dayOf(endMs);
  const state =
    endMs < realTime.wallMs() ? `expired on ${day}: peers refuse it` : `is valid until ${day}`;
  return `TLS between nodes: call=${call} accept=${accept}; the certificate of this node ${state}`;
}

/** Expiry of the node's own certificate, in ms since 1970. */
const expiryMsOf = (material: Given<KeyMaterial>): number => endMsOf(ownCertificate(material));

/** The certificates to present, from a `cert` in any order; none if `key` belongs to none of them. */
function chainIn({ key = '', cert = '', ca = [] }: Given<KeyMaterial>): readonly X509Certificate[] {
  return chainOf(createPrivateKey(key), certificatesIn(cert), ca.flatMap(certificatesIn));
}

/** @param material that `checkMaterial` has accepted */
export function ownCertificate(material: Given<KeyMaterial>): X509Certificate {
  const [own] = chainIn(material);
  assert(own !== undefined, 'checked material has a certificate for its key');
  return own;
}

/** Everything in checked material that expires. */
export function datesIn(material: Given<KeyMaterial>): readonly DatedCertificate[] {
  const { ca = [], crl = [] } = material;
  return [
    ...chainIn(material).map((each) => datedCertificate('own', each, 'material.cert')),
    ...ca.flatMap(certificatesIn).map((each) => datedCertificate('trusted', each, 'material.ca')),
    ...crl.flatMap(splitLists).flatMap((each) => datedList(each, 'material.crl')),
  ];
}

function readCertificates(text: string): void {
  if (certificatesIn(text).length === 0) throw new TypeError('there is no certificate');
}

/** Options for the secure contexts of both outgoing and incoming connections. */
export function peerContext(
  material: Given<KeyMaterial>,
  ciphers: string | undefined,
): SecureContextOptions {
  // Without session resumption, each connection is verified against the current trust settings.
  const secureOptions = constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION;
  const cert = chainIn(material).join('');
  return { ...contextOptions({ ...material, cert }), ciphers, secureOptions };
}

function problemsInMaterial(material: Given<KeyMaterial>, ciphers: string | undefined): Problems {
  const problem = problemInOptions(material, MATERIAL);
  if (problem !== undefined) return [`material: ${problem}`];
  const { key, cert, ca, crl } = material;
  const problems = [
    ...problemsInText('key', key, 'private key', createPrivateKey),
    ...problemsInText('cert', cert, 'certificate', readCertificates),
    ...problemsInTexts('ca', ca, 'certificate', readCertificates),
    ...problemsInTexts('crl', crl ?? [], 'revocation list', (text) =>
      createSecureContext({ crl: [...splitLists(text)] }),
    ),
  ];
  if (ca?.length === 0) problems.push('material.ca: it is empty, so no node could be trusted');
  return problems.length > 0 ? problems : problemsBetweenParts(material, ciphers);
}

/** Checks that the individually valid parts fit together. */
function problemsBetweenParts(material: Given<KeyMaterial>, ciphers: string | undefined): Problems {
  if (chainIn(material).length === 0) {
    return ["material.cert: its first certificate, which is the node's, belongs to another key"];
  }
  try {
    createSecureContext(peerContext(material, ciphers));
    return [];
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const isCiphers = code === 'ERR_SSL_NO_CIPHER_MATCH';
    return [isCiphers ? 'ciphers: OpenSSL knows none of them' : `material: ${message}`];
  }
}

function problemsInTexts(
  name: string,
  texts: unknown,
  what: string,
  read: (text: string) => unknown,
): Problems {
  if (!Array.isArray(texts))
    return [`material.${name}: it is ${kindOf(texts)}, not an array of strings`];
  return texts.flatMap((text, at) => problemsInText(`${name}[${at}]`, text, what, read));
}

/** Omits OpenSSL's message, so that no key material can reach a log. */
function problemsInText(
  name: string,
  text: unknown,
  what: string,
  read: (text: string) => unknown,
): Problems {
  if (typeof text !== 'string') {
    return [
      `material.${name}: it is ${kindOf(text)}, not the text of a ${what}: read files as 'utf8'`,
    ];
  }
  try {
    read(text);
    return [];
  } catch {
    const isEncrypted = text.includes('ENCRYPTED');
    return [
      `material.${name}: it ${isEncrypted ? 'is encrypted: decrypt it first' : `is not a ${what} in PEM format`}`,
    ];
  }
}
