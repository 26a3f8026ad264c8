import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { describeFileError } from '../../common/file-errors.ts';
import { readSettingsFile } from '../../common/settings-file.ts';
import type { Findings } from '../findings.ts';
import { readProperties } from '../properties.ts';
import { pathSlip, templateIn } from '../slips.ts';
import type { ZooSettings } from './zoo-settings.ts';

/** ZooKeeper moves the `server.N` lines there when membership may change while it runs. */
export function addDynamicConfig(settings: ZooSettings, file: string, findings: Findings): void {
  const property = settings.property('dynamicConfigFile');
  if (property === undefined || templateIn(property.value) !== undefined) return;
  const { value, valuePlace } = property;
  const slip = pathSlip(value);
  if (slip !== undefined) {
    return findings.error(valuePlace, `dynamicConfigFile is "${value}"`, slip);
  }
  // From where the server is started, as in ZooKeeper, or else beside the file that names it.
  const path = existsSync(value) ? resolve(value) : resolve(dirname(file), value);
  try {
    settings.add(readProperties(readSettingsFile(path), path, findings));
    if (settings.serverLines.length > 0) return;
    // Or the node would take itself for a cluster of its own, when that file was lost.
    const advice = 'write the server lines there, or remove this key from a server that is alone';
    findings.error(valuePlace, `there are no server lines in ${path}`, advice);
  } catch (error) {
    const what = `dynamicConfigFile cannot be read (${describeFileError(error)})`;
    findings.error(valuePlace, what, 'correct the path, or write the server lines here');
  }
}
