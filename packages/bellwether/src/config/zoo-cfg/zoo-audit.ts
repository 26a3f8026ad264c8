import { join } from 'node:path';
import type { AuditConfig } from '../../zookeeper/server-config.ts';
import { AUDIT_DEFAULT } from '../defaults.ts';
import type { ZooSettings } from './zoo-settings.ts';

/** As ZooKeeper's sample configuration of its loggers calls it. */
const AUDIT_FILE = 'zookeeper_audit.log';

/** In the directory of ZooKeeper's logs where its scripts name one, and else beside the data. */
export function readZooAudit(settings: ZooSettings, dataDir: string): AuditConfig | undefined {
  if (settings.switch('audit.enable') !== true) return undefined;
  const directory = process.env['ZOO_LOG_DIR'] || dataDir;
  return { ...AUDIT_DEFAULT, file: join(directory, AUDIT_FILE) };
}
