import { dirname, join } from 'node:path';
import type { Findings, Place } from '../findings.ts';
import type { Property } from '../properties.ts';
import { readShellFile } from './shell-file.ts';
import { existsSync } from 'node:fs';
import { readSettingsFile } from '../../common/settings-file.ts';
import { isSupportedProperty } from './zoo-key-table.ts';

/** In the order in which ZooKeeper's scripts pass them to the JVM. The last `-D` of a name wins. */
const VARIABLES = ['SERVER_JVMFLAGS', 'JVMFLAGS'] as const;

export interface JavaEnvironment {
  /** As `process.env`. */
  readonly variables: Readonly<Record<string, string | undefined>>;
  /** `conf/java.env`, which ZooKeeper's scripts read if it exists next to `zoo.cfg`. */
  readonly javaEnv?: { readonly file: string; readonly text: string } | undefined;
}

/**
 * The `-Dname=value` properties that ZooKeeper's scripts pass to the JVM.
 *
 * @returns one property per name, with its position
 */
export function readJavaFlags(
  environment: JavaEnvironment,
  findings: Findings,
): readonly Property[] {
  const flags = flagsIn(environment, findings);
  const properties = VARIABLES.flatMap((name) => {
    const { value, place } = flags.get(name) ?? { value: '', place: undefined };
    // The scripts do not quote the variable, so it splits at every space.
    const words = value.split(/\s+/).filter((word) => word.startsWith('-D'));
    return words.map((word) => propertyOf(word.slice(2), place ?? placeOf(name)));
  });
  return [...new Map(properties.map((each) => [each.key, each])).values()];
}

interface Placed {
  readonly value: string;
  readonly place: Place;
}

function flagsIn(
  { variables, javaEnv }: JavaEnvironment,
  findings: Findings,
): ReadonlyMap<string, Placed> {
  const flags = new Map<string, Placed>();
  for (const name of VARIABLES) {
    flags.set(name, { value: variables[name] ?? '', place: placeOf(name) });
  }
  if (javaEnv === undefined) return flags;
  const { file, text } = javaEnv;
  const known = new Map(Object.entries({ ...variables, ZOOCFGDIR: dirname(file) }));
  const { assignments, unread } = readShellFile(text, known);
  for (const { name, value, line } of assignments) {
    flags.set(name, { value, place: { file, line, column: 1 } });
  }
  for (const { name, line } of unread.filter((each) => isFlags(each.name))) {
    const what = `this value of ${name} cannot be determined without a shell`;
    const advice = `write ${name}="..." without conditions and commands, or put the settings in zoo.cfg`;
    findings.warn({ file, line, column: 1 }, what, advice);
  }
  return flags;
}

const isFlags = (name: string): boolean => (VARIABLES as readonly string[]).includes(name);

const placeOf = (name: string): Place => ({ file: `$${name}`, line: 1, column: 1 });

function propertyOf(flag: string, place: Place): Property {
  const end = flag.includes('=') ? flag.indexOf('=') : flag.length;
  return { key: flag.slice(0, end), value: flag.slice(end + 1), place, valuePlace: place };
}

const PREFIX = 'zookeeper.';

/** The `zookeeper.*` properties as `zoo.cfg` keys. `zoo.cfg` wins if both set one. */
export function zooKeysIn(properties: readonly Property[]): readonly Property[] {
  return properties
    .filter(({ key }) => key.startsWith(PREFIX))
    .map((property) => ({ ...property, key: property.key.slice(PREFIX.length) }));
}

/** The path in `-Djava.security.auth.login.config`. Java also accepts a URL, and a second `=`. */
export function jaasFileIn(properties: readonly Property[]): string | undefined {
  const property = properties.find(({ key }) => key === 'java.security.auth.login.config');
  return property?.value.replace(/^=?(?:file:(?:\/\/)?)?/, '');
}

/** ZooKeeper's scripts read this file next to `zoo.cfg`. */
const JAVA_ENV = 'java.env';

/** The JVM properties that ZooKeeper's scripts would set for this `zoo.cfg`. */
export function readJavaProperties(zooCfg: string, findings: Findings): readonly Property[] {
  const file = join(dirname(zooCfg), JAVA_ENV);
  const javaEnv = existsSync(file) ? { file, text: readSettingsFile(file) } : undefined;
  return readJavaFlags({ variables: process.env, javaEnv }, findings);
}

/** The JVM properties that correspond to supported `zoo.cfg` keys. */
export function settingsAmong(java: readonly Property[]): readonly Property[] {
  return zooKeysIn(java).filter(({ key }) => isSupportedProperty(key));
}
