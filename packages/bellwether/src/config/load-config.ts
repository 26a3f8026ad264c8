import { ConfigFile, type LoadedConfig } from './config-file.ts';
import { readYamlConfig } from './yaml/yaml-config.ts';
import { readZooConfig } from './zoo-cfg/zoo-cfg.ts';

export type { LoadedConfig };

/**
 * Reads the settings of one node: Bellwether's YAML, or a ZooKeeper `zoo.cfg`.
 *
 * @throws ConfigError with every mistake at once
 */
export function loadConfig(path: string): LoadedConfig {
  const file = new ConfigFile(path);
  return file.readWith(file.isYaml ? readYamlConfig : readZooConfig);
}
