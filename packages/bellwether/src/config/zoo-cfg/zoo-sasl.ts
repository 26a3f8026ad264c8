import { describeFileError } from '../../common/file-errors.ts';
import { readSettingsFile } from '../../common/settings-file.ts';
import type { Findings } from '../findings.ts';
import type { Property } from '../properties.ts';
import { readJaasUsers } from './jaas-users.ts';
import { jaasFileIn } from './java-flags.ts';
import type { ZooSettings } from './zoo-settings.ts';
import { AUTH_SCHEMES } from '../value-rules.ts';

export interface ZooSasl {
  readonly users: ReadonlyMap<string, string>;
  readonly superUsers: readonly string[];
  /** `goOn` lets a client continue unauthenticated after a failed login. */
  readonly onFailure: 'end' | 'goOn';
}

const PROVIDER = /\.SASLAuthenticationProvider$/;
const SUPER = 'super';

/**
 * Reads SASL settings as ZooKeeper does: a JVM property names the JAAS file with the users.
 *
 * @param java the JVM properties that ZooKeeper's scripts would set
 */
export function readZooSasl(
  settings: ZooSettings,
  java: readonly Property[],
  findings: Findings,
): ZooSasl {
  const users = new Map(readUsers(settings, java, findings));
  const superPassword = settings.text('SASLAuthenticationProvider.superPassword')?.value;
  if (superPassword) users.set(SUPER, superPassword);
  const named = settings.properties().filter(({ key }) => /^superUser(\..+)?$/.test(key));
  return {
    users,
    superUsers: [...(superPassword ? [SUPER] : []), ...named.map(({ value }) => value)],
    onFailure: settings.switch('allowSaslFailedClients') === true ? 'goOn' : 'end',
  };
}

function readUsers(
  settings: ZooSettings,
  java: readonly Property[],
  findings: Findings,
): ReadonlyMap<string, string> {
  const file = jaasFileIn(java);
  if (file === undefined) {
    const provider = settings.properties().find(({ value }) => PROVIDER.test(value));
    if (provider !== undefined) {
      const advice =
        'specify the JAAS file: SERVER_JVMFLAGS="-Djava.security.auth.login.config=..."';
      findings.warn(provider.place, 'SASL has no users', advice);
    }
    return new Map();
  }
  const section = settings.text('sasl.serverconfig')?.value;
  const properties = new Map(java.map(({ key, value }) => [key, value]));
  try {
    return readJaasUsers(readSettingsFile(file), file, findings, { section, properties });
  } catch (error) {
    const place = { file, line: 1, column: 1 };
    findings.error(place, 'cannot read the JAAS file', describeFileError(error));
    return new Map();
  }
}

/** The schemes with which clients must authenticate (`enforce.auth.*`); undefined if none. */
export function readRequiredSchemes(
  settings: ZooSettings,
  findings: Findings,
): readonly string[] | undefined {
  const needsSasl = settings.switch('sessionRequireClientSASLAuth') === true;
  if (settings.switch('enforce.auth.enabled') !== true) return needsSasl ? ['sasl'] : undefined;
  const list = settings.text('enforce.auth.schemes');
  const schemes = (list?.value ?? '').split(',').flatMap((scheme) => scheme.trim() || []);
  const place = list?.place ?? settings.property('enforce.auth.enabled')?.place;
  const known: readonly string[] = AUTH_SCHEMES;
  const unknown = schemes.find((scheme) => !known.includes(scheme));
  if (place === undefined || (schemes.length > 0 && unknown === undefined)) return schemes;
  const what =
    unknown === undefined
      ? 'enforce.auth.schemes is missing'
      : `"${unknown}" is not a supported scheme`;
  findings.error(place, what, `list those that clients may use: ${known.join(', ')}`);
  return undefined;
}
