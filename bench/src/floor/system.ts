import { fileURLToPath } from 'node:url';
import { askMode } from '@bellwether/testbed';
import type { System } from '../ensemble.ts';

const SERVICE = fileURLToPath(new URL('./service.js', import.meta.url));

/**
 * A lower bound for a single write: only its processes, messages and flushes
 * (docs/internals/write-path.md). Bellwether cannot be faster without waking fewer threads.
 */
export const FLOOR: System = {
  name: 'wake-ups alone',
  version: '',
  command: (planFile) => [process.execPath, SERVICE, planFile],
  config: (plan) => JSON.stringify(plan),
  roleOf: askMode,
};
