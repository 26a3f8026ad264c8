import { fileURLToPath } from 'node:url';
import { askMode } from '@bellwether/testbed';
import type { System } from '../ensemble.ts';

const SERVICE = fileURLToPath(new URL('./service.js', import.meta.url));

/**
 * No server: it has the processes, messages and flushes of a lone write (docs/internals/write-path.md)
 * and nothing else. Bellwether can't be faster than this without waking fewer threads.
 */
export const FLOOR: System = {
  name: 'wake-ups alone',
  version: '',
  command: (planFile) => [process.execPath, SERVICE, planFile],
  config: (plan) => JSON.stringify(plan),
  roleOf: askMode,
};
