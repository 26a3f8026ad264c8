import { ConfigFile, type LoadedConfig } from './config-file.ts';
import { readYamlConfig } from './yaml/yaml-config.ts';
import { readZooConfig } from './zoo-cfg/zoo-cfg.ts';

export type { LoadedConfig };

/**
 * Loads a node's configuration from YAML or from a ZooKeeper `zoo.cfg`.
 *
 * @throws ConfigError with all errors
 */
export function loadConfig(path: string): LoadedConfig {
  const file = new ConfigFile(path);
  return file.readWith(file.isYaml ? readYamlConfig : readZooConfig);
}
