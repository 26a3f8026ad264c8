import { dirname } from 'node:path';
import type { Findings, Place } from '../findings.ts';
import type { Property } from '../properties.ts';
import { readShellFile } from './shell-file.ts';

/** The order in which ZooKeeper's scripts hand them to the JVM: the last `-D` of a name holds. */
const VARIABLES = ['SERVER_JVMFLAGS', 'JVMFLAGS'] as const;

export interface JavaEnvironment {
  /** As `process.env`. */
  readonly variables: Readonly<Record<string, string | undefined>>;
  /** `conf/java.env`, the file that ZooKeeper's scripts read beside `zoo.cfg`, when it is there. */
  readonly javaEnv?: { readonly file: string; readonly text: string } | undefined;
}

/**
 * Properties that ZooKeeper's scripts give to its JVM by `-Dname=value`.
 *
 * @returns each name once, with where it was written
 */
export function readJavaFlags(
  environment: JavaEnvironment,
  findings: Findings,
): readonly Property[] {
  const flags = flagsIn(environment, findings);
  const properties = VARIABLES.flatMap((name) => {
    const { value, place } = flags.get(name) ?? { value: '', place: undefined };
    // The scripts don't quote the variable: it falls apart at every blank.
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
    const what = `what ${name} gets here is not known without a shell`;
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

/** Those that mean the same as a key of `zoo.cfg`, by that key. `zoo.cfg` wins where both have one. */
export function zooKeysIn(properties: readonly Property[]): readonly Property[] {
  return properties
    .filter(({ key }) => key.startsWith(PREFIX))
    .map((property) => ({ ...property, key: property.key.slice(PREFIX.length) }));
}

/** The path that `-Djava.security.auth.login.config` has; Java takes a URL too, and one more `=`. */
export function jaasFileIn(properties: readonly Property[]): string | undefined {
  const property = properties.find(({ key }) => key === 'java.security.auth.login.config');
  return property?.value.replace(/^=?(?:file:(?:\/\/)?)?/, '');
}
