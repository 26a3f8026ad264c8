import { extname, resolve } from 'node:path';
import { describeFileError } from '../common/file-errors.ts';
import { readSettingsFile } from '../common/settings-file.ts';
import type { ServerConfig } from '../zookeeper/server-config.ts';
import { ConfigError, type Finding, Findings } from './findings.ts';
import { readZoneVariable } from './zone-settings.ts';

export interface LoadedConfig {
  readonly config: ServerConfig;
  readonly warnings: readonly Finding[];
  readonly notes: readonly Finding[];
}

type Reader = (text: string, file: string, findings: Findings) => ServerConfig | undefined;

/** A configuration file with its detected format. The caller supplies the parser. */
export class ConfigFile {
  readonly isYaml: boolean;
  readonly #file: string;
  readonly #text: string;
  readonly #findings = new Findings();

  constructor(path: string) {
    this.#file = resolve(path);
    this.#text = readOrReport(this.#file, this.#findings);
    this.isYaml = isYaml(this.#file, this.#text);
  }

  /** @throws ConfigError with all errors */
  readWith(read: Reader): LoadedConfig {
    const findings = this.#findings;
    const written = findings.hasErrors ? undefined : read(this.#text, this.#file, findings);
    const zone = readZoneVariable(this.#file, findings);
    if (written === undefined || findings.hasErrors) throw new ConfigError(findings.of('error'));
    const config = zone === undefined ? written : { ...written, zone };
    return { config, warnings: findings.of('warning'), notes: findings.of('note') };
  }
}

function readOrReport(file: string, findings: Findings): string {
  try {
    return readSettingsFile(file);
  } catch (error) {
    findings.error({ file, line: 1, column: 1 }, 'cannot read the file', describeFileError(error));
    return '';
  }
}

const PROPERTIES_EXTENSIONS = ['.cfg', '.conf', '.properties'];
const YAML_EXTENSIONS = ['.yaml', '.yml'];

/** Detects the format by extension, or else by whether the first setting looks like `key=value`. */
function isYaml(file: string, text: string): boolean {
  const extension = extname(file).toLowerCase();
  if (YAML_EXTENSIONS.includes(extension)) return true;
  if (PROPERTIES_EXTENSIONS.includes(extension)) return false;
  const first = text.split('\n').find((line) => /^\s*[^\s#!]/.test(line)) ?? '';
  return !/^\s*[\w.]+\s*=/.test(first);
}
