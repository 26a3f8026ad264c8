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
  kindOf,
  mistakeInOptions,
  realTime,
  splitLists,
  type DatedCertificate,
  type Given,
  type KeyMaterial,
  type KnownOptions,
} from '@bellwether/basics';
import { assert } from '../assert.ts';
import { ClusterError } from '../errors.ts';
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

type Mistakes = readonly string[];

/** What is wrong with the `tls` of a node, without any of its values. */
export function mistakesInTls(tls: PeerTls): Mistakes {
  const mistake = mistakeInOptions(tls, TLS);
  if (mistake !== undefined) return [`tls: ${mistake}`];
  const { checkNames = true, peerNames = [] } = tls;
  const areNames = Array.isArray(peerNames) && peerNames.every((name) => typeof name === 'string');
  const isBoolean = typeof checkNames === 'boolean';
  return [
    ...(isBoolean ? [] : [`tls.checkNames: it is ${kindOf(checkNames)}, not true or false`]),
    ...(areNames ? [] : ["tls.peerNames: it must be a list of names, such as ['db*.example']"]),
    ...mistakesInMaterial(tls.material, tls.ciphers).map((each) => `tls.${each}`),
  ];
}

/**
 * Refuses what would leave a node worse off than what it has.
 *
 * @param tls with which it was started
 * @throws ClusterError BAD_OPTIONS, which names every mistake
 */
export function checkRenewal(tls: PeerTls | undefined, material: Given<KeyMaterial>): void {
  if (tls === undefined) throw badOptions(['this node was started without `tls`']);
  checkMaterial(material, tls.ciphers);
  const endMs = expiryMsOf(material);
  if (endMs < realTime.wallMs()) throw badOptions([`material.cert: it expired on ${dayOf(endMs)}`]);
  const own = ownCertificate(material);
  const missing = (['serverAuth', 'clientAuth'] as const).find((each) => !allowsUsage(own, each));
  if (missing === undefined) return;
  throw badOptions([`material.cert: its extendedKeyUsage lacks ${missing}, which peers require`]);
}

/** @throws ClusterError BAD_OPTIONS when no connection could be made with it */
export function checkMaterial(material: Given<KeyMaterial>, ciphers: string | undefined): void {
  const mistakes = mistakesInMaterial(material, ciphers);
  if (mistakes.length > 0) throw badOptions(mistakes);
}

const badOptions = (mistakes: Mistakes): ClusterError =>
  new ClusterError('BAD_OPTIONS', mistakes.join('; '));

/** A line for the log of a node that starts. */
export function describeTls({ call = 'tls', accept = 'tls', material }: PeerTls): string {
  const endMs = expiryMsOf(material);
  const day = dayOf(endMs);
  const state =
    endMs < realTime.wallMs() ? `expired on ${day}: peers refuse it` : `is valid until ${day}`;
  return `TLS between nodes: call=${call} accept=${accept}; the certificate of this node ${state}`;
}

/** When the node's own certificate ends, in ms since 1970. */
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

/** What both calls and the port make their secure contexts from. */
export function peerContext(
  material: Given<KeyMaterial>,
  ciphers: string | undefined,
): SecureContextOptions {
  // Without sessions to resume, each connection is judged by what is trusted then.
  const secureOptions = constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION;
  const cert = chainIn(material).join('');
  return { ...contextOptions({ ...material, cert }), ciphers, secureOptions };
}

function mistakesInMaterial(material: Given<KeyMaterial>, ciphers: string | undefined): Mistakes {
  const mistake = mistakeInOptions(material, MATERIAL);
  if (mistake !== undefined) return [`material: ${mistake}`];
  const { key, cert, ca, crl } = material;
  const mistakes = [
    ...mistakesInText('key', key, 'private key', createPrivateKey),
    ...mistakesInText('cert', cert, 'certificate', readCertificates),
    ...mistakesInTexts('ca', ca, 'certificate', readCertificates),
    ...mistakesInTexts('crl', crl ?? [], 'revocation list', (text) =>
      createSecureContext({ crl: [...splitLists(text)] }),
    ),
  ];
  if (ca?.length === 0) mistakes.push('material.ca: it is empty, so that no node could be trusted');
  return mistakes.length > 0 ? mistakes : mistakesBetween(material, ciphers);
}

/** Each of them is what it should be. */
function mistakesBetween(material: Given<KeyMaterial>, ciphers: string | undefined): Mistakes {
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

function mistakesInTexts(
  name: string,
  texts: unknown,
  what: string,
  read: (text: string) => unknown,
): Mistakes {
  if (!Array.isArray(texts))
    return [`material.${name}: it is ${kindOf(texts)}, not a list of texts`];
  return texts.flatMap((text, at) => mistakesInText(`${name}[${at}]`, text, what, read));
}

/** The words of OpenSSL are left out: a key must not get into a log. */
function mistakesInText(
  name: string,
  text: unknown,
  what: string,
  read: (text: string) => unknown,
): Mistakes {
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
      `material.${name}: it ${isEncrypted ? 'is encrypted: decrypt it first' : `is no ${what} in PEM`}`,
    ];
  }
}
