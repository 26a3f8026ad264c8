import type { StoreFile } from '../../tls/key-store.ts';
import type { KeyFiles } from '../../tls/load-keys.ts';
import type { Findings } from '../findings.ts';
import { pathAdvice } from '../common-errors.ts';
import type { ZooSettings } from './zoo-settings.ts';
import { getCiphers } from 'node:tls';

/** ZooKeeper has the same keys under `ssl` for clients and under `ssl.quorum` for peers. */
export type StorePrefix = 'ssl' | 'ssl.quorum';

/** The key and trust stores of a `zoo.cfg`. Their formats are detected from their contents. */
export function readZooStores(
  settings: ZooSettings,
  prefix: StorePrefix,
  findings: Findings,
): KeyFiles {
  return {
    keyStore: readStore(settings, `${prefix}.keyStore`, findings),
    trustStore: readStore(settings, `${prefix}.trustStore`, findings),
  };
}

function readStore(settings: ZooSettings, key: string, findings: Findings): StoreFile | undefined {
  const location = settings.text(`${key}.location`);
  if (location === undefined || location.value === '') return undefined;
  const advice = pathAdvice(location.value);
  if (advice !== undefined) {
    findings.error(location.place, `${key}.location is "${location.value}"`, advice);
  }
  return {
    path: location.value,
    password: settings.text(`${key}.password`)?.value,
    passwordPath: settings.text(`${key}.passwordPath`)?.value || undefined,
  };
}

/** Online revocation checks are unsupported. Asking for them is an error, and is never ignored. */
const REFUSED: Readonly<Record<string, string>> = {
  crl: 'revocation lists are not fetched: list files in YAML (tls.revocationLists)',
  ocsp: 'OCSP is not supported: list revocation files in YAML (tls.revocationLists)',
};

export function refuseRevocation(
  settings: ZooSettings,
  prefix: StorePrefix,
  findings: Findings,
): void {
  for (const [name, advice] of Object.entries(REFUSED)) {
    const key = `${prefix}.${name}`;
    const property = settings.property(key);
    if (property === undefined || settings.switch(key) !== true) continue;
    findings.error(property.valuePlace, `${key} is true`, advice);
  }
}

/** Returns OpenSSL cipher names; undefined selects the defaults of Node.js. */
export function readZooCiphers(
  settings: ZooSettings,
  prefix: StorePrefix,
  findings: Findings,
): string | undefined {
  const key = `${prefix}.ciphersuites`;
  const list = settings.text(key);
  if (list === undefined || list.value === '') return undefined;
  const names = list.value.split(',').map((name) => name.trim());
  const ciphers = names.flatMap((name) => opensslCipher(name) ?? []);
  if (ciphers.length === 0) {
    findings.error(list.place, `${key} has no supported cipher`, 'remove the key');
    return undefined;
  }
  const unknown = names.filter((name) => opensslCipher(name) === undefined);
  if (unknown.length > 0) {
    const advice = 'the other ciphers in the list are used';
    findings.warn(list.place, `${key} has unsupported ciphers`, advice);
  }
  return ciphers.join(':');
}

const TLS_1_3 = /^TLS_(AES|CHACHA20)_/;

/**
 * Converts Java's (IANA) name of a cipher suite, such as `TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256`,
 * to OpenSSL's. Returns undefined if OpenSSL lacks it.
 */
function opensslCipher(name: string): string | undefined {
  if (TLS_1_3.test(name)) return known(name);
  const [, exchange = '', cipher = ''] = /^TLS_(.+)_WITH_(.+)$/.exec(name) ?? [];
  if (cipher === '') return known(name);
  const hasMode = cipher.includes('GCM') || cipher.includes('CCM') || cipher.includes('CHACHA20');
  const plain = cipher
    .replace(/^AES_(\d+)/, 'AES$1')
    .replace(/^CHACHA20_POLY1305_SHA256$/, 'CHACHA20-POLY1305')
    .replace(hasMode ? '' : '_CBC', '');
  // With plain RSA key exchange, OpenSSL's name has no prefix.
  const prefix = exchange === 'RSA' ? '' : `${exchange}-`;
  return known(`${prefix}${plain}`.replaceAll('_', '-'));
}

function known(name: string): string | undefined {
  return getCiphers().includes(name.toLowerCase()) ? name : undefined;
}
