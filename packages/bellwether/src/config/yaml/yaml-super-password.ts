import { dirname, resolve } from 'node:path';
import { describeFileError } from '../../common/file-errors.ts';
import { readSettingsFile } from '../../common/settings-file.ts';
import { DIGEST_DEFAULT, digestId } from '../../zookeeper/connections/digest-scheme.ts';
import type { Findings } from '../findings.ts';
import type { Settings } from '../settings-schema.ts';
import type { YamlDocument } from './yaml-document.ts';

/**
 * Returns `super:password`, with the file's first line as the password. @throws Error with the
 * reason
 */
export function readSuperLogin(path: string): string {
  let text: string;
  try {
    text = readSettingsFile(path);
  } catch (cause) {
    throw new Error(describeFileError(cause), { cause });
  }
  const [password = ''] = text.split('\n');
  if (password === '') throw new Error('its first line is empty: write the password there');
  return `super:${password}`;
}

/** Converts `digest.superPasswordFile` to `digest.superUser`. */
export function withSuperPassword(
  settings: Settings,
  document: YamlDocument,
  findings: Findings,
): Settings {
  const { superPasswordFile, ...digest } = settings.digest ?? {};
  if (superPasswordFile === undefined) return settings;
  const place = document.placeOf(['digest', 'superPasswordFile']);
  if (digest.superUser !== undefined) {
    findings.error(place, 'superUser and superPasswordFile are both set', 'keep only one of them');
  }
  const path = resolve(dirname(document.file), superPasswordFile);
  try {
    const superUser = digestId(readSuperLogin(path), digest.algorithm ?? DIGEST_DEFAULT.algorithm);
    return { ...settings, digest: { ...digest, superUser } };
  } catch (error) {
    findings.error(place, `cannot read a password from ${path}`, (error as Error).message);
    return settings;
  }
}
