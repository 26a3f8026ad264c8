import type { StoreFile } from '../../tls/key-store.ts';
import type { KeyFiles } from '../../tls/load-keys.ts';
import { opensslCipher } from '../cipher-names.ts';
import type { Findings } from '../findings.ts';
import { pathSlip } from '../slips.ts';
import type { ZooSettings } from './zoo-settings.ts';

/**
 * ZooKeeper's keys are the same for clients, behind `ssl`, and between the nodes, behind
 * `ssl.quorum`.
 */
export type StorePrefix = 'ssl' | 'ssl.quorum';

/** The stores that a `zoo.cfg` names. Their types are told by their content. */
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
  const slip = pathSlip(location.value);
  if (slip !== undefined) {
    findings.error(location.place, `${key}.location is "${location.value}"`, slip);
  }
  return {
    path: location.value,
    password: settings.text(`${key}.password`)?.value,
    passwordPath: settings.text(`${key}.passwordPath`)?.value || undefined,
  };
}

/** What asks for more than certificates and lists in files can do is refused, never dropped. */
const REFUSED: Readonly<Record<string, string>> = {
  crl: 'revocation lists are not fetched: name files in YAML (tls.revocationLists)',
  ocsp: 'nobody is asked whether a certificate is revoked: name lists in YAML (tls.revocationLists)',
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

/** By OpenSSL's names; undefined: those of Node.js. */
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
    findings.error(list.place, `${key} has no cipher that is known here`, 'leave it out');
    return undefined;
  }
  const unknown = names.filter((name) => opensslCipher(name) === undefined);
  if (unknown.length > 0) {
    const advice = 'the others of the list are used';
    findings.warn(list.place, `${key} has ciphers that are not known here`, advice);
  }
  return ciphers.join(':');
}
