import { describeFileError } from '../../common/file-errors.ts';
import { readSettingsFile } from '../../common/settings-file.ts';
import type { Findings } from '../findings.ts';
import type { Property } from '../properties.ts';
import { readJaasUsers } from './jaas-users.ts';
import { jaasFileIn } from './java-flags.ts';
import type { ZooSettings } from './zoo-settings.ts';

/** The users of SASL, and the super users among them. */
export interface ZooSasl {
  readonly users: ReadonlyMap<string, string>;
  readonly superUsers: readonly string[];
  /** Whether somebody who fails may go on as nobody. */
  readonly onFailure: 'end' | 'goOn';
}

const PROVIDER = /\.SASLAuthenticationProvider$/;
const SUPER = 'super';

/**
 * SASL as ZooKeeper has it: the users stand in the JAAS file that a property of Java names.
 *
 * @param java properties that ZooKeeper's scripts would give to its JVM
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
        'name their JAAS file: SERVER_JVMFLAGS="-Djava.security.auth.login.config=..."';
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
    findings.error(place, 'the JAAS file can’t be read', describeFileError(error));
    return new Map();
  }
}
