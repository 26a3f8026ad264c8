// The tests start hundreds of nodes. A bundled one starts in a third of the CPU time.
import { join } from 'node:path';
import type { TestProject } from 'vitest/node';
import { updateBundle } from '../build/index.mjs';
import { BUNDLE, SQL_PROGRAM_FILE } from '../build/layout.mjs';

/** Servers find the bundle through testbed's BUILT_COMMAND, and the rest through variables. */
export async function setup(project: TestProject): Promise<void> {
  await updateBundle();
  project.onTestsRerun(updateBundle);
  process.env['TEST_THREAD_MODULE'] = join(BUNDLE, 'start-thread.cjs');
  process.env['TEST_SQL_PROGRAM'] = SQL_PROGRAM_FILE;
}
