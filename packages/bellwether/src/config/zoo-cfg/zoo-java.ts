import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { readSettingsFile } from '../../common/settings-file.ts';
import type { Findings } from '../findings.ts';
import type { Property } from '../properties.ts';
import { readJavaFlags, zooKeysIn } from './java-flags.ts';
import { isMeantFor } from './zoo-key-table.ts';

/** The file that ZooKeeper's scripts read beside a `zoo.cfg`. */
const JAVA_ENV = 'java.env';

/**
 * Properties that ZooKeeper's scripts would give to its JVM when they are started with this
 * `zoo.cfg`.
 */
export function readJavaProperties(zooCfg: string, findings: Findings): readonly Property[] {
  const file = join(dirname(zooCfg), JAVA_ENV);
  const javaEnv = existsSync(file) ? { file, text: readSettingsFile(file) } : undefined;
  return readJavaFlags({ variables: process.env, javaEnv }, findings);
}

/** Those that a `zoo.cfg` could have as well, and that mean something here. */
export function settingsAmong(java: readonly Property[]): readonly Property[] {
  return zooKeysIn(java).filter(({ key }) => isMeantFor(key));
}
