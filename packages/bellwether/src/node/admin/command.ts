import type { JsonFields } from '../../remote/admin/ask-admin.ts';
import { Inspection } from '../../zookeeper/reports/inspection.ts';
import type { Reader } from '../../zookeeper/reports/visible-paths.ts';

export interface AdminCommand {
  readonly names: readonly [string, ...string[]];
  readonly when: 'always' | 'serving';
  readonly kind?: 'paths' | 'change';
  readonly run: (inspection: Inspection, query: URLSearchParams, reader: Reader) => JsonFields;
}
