import type { Findings, Place } from '../findings.ts';
import { type JaasModule, readJaas } from './jaas-file.ts';

/** ZooKeeper's default section; `zookeeper.sasl.serverconfig` overrides it. */
const SERVER_SECTION = 'Server';
const DIGEST_MODULE = 'org.apache.zookeeper.server.auth.DigestLoginModule';
const USER_OPTION = 'user_';

export interface JaasOptions {
  /** ZooKeeper's `zookeeper.sasl.serverconfig`. */
  readonly section?: string | undefined;
  /** JVM properties. */
  readonly properties?: ReadonlyMap<string, string> | undefined;
}

/**
 * Reads the SASL DIGEST-MD5 users from a JAAS file.
 *
 * @param text with normalized line endings
 * @param file for messages
 * @returns passwords by user name
 */
export function readJaasUsers(
  text: string,
  file: string,
  findings: Findings,
  { section: name = SERVER_SECTION, properties }: JaasOptions = {},
): ReadonlyMap<string, string> {
  const sections = readJaas(text, file, findings, properties);
  const [section, second] = sections?.filter((each) => each.name === name) ?? [];
  if (sections !== undefined && section === undefined) {
    const others = sections.map((each) => each.name).join(', ');
    const advice = `the server's users belong there${others && `; the file has ${others}`}`;
    findings.error({ file, line: 1, column: 1 }, `there is no section ${name}`, advice);
  }
  if (second !== undefined) {
    findings.error(second.place, `there are two sections ${name}`, 'merge them, or remove one');
  }
  return new Map(section?.modules.flatMap((module) => usersOf(module, findings)));
}

function usersOf(module: JaasModule, findings: Findings): readonly (readonly [string, string])[] {
  const { className, options, place } = module;
  if (className !== DIGEST_MODULE) {
    refuse(className, place, findings);
    return [];
  }
  const users = [...options]
    .filter(([option]) => option.startsWith(USER_OPTION))
    .map(([option, password]) => [option.slice(USER_OPTION.length), password] as const);
  if (users.length === 0) {
    findings.warn(place, 'no users are defined', `add ${USER_OPTION}NAME="PASSWORD" for each`);
  }
  return users;
}

function refuse(className: string, place: Place, findings: Findings): void {
  if (className.endsWith('Krb5LoginModule')) {
    const advice = `authenticate clients with TLS certificates (x509) or DIGEST-MD5 (${DIGEST_MODULE})`;
    findings.error(place, 'Kerberos is not supported', advice);
    return;
  }
  const advice = `only ${DIGEST_MODULE} is supported`;
  findings.error(place, `${className} is an unsupported Java class`, advice);
}
