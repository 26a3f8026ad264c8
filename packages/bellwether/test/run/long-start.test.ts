/* A start that outlasts the default timeout of two minutes. */
import { titled } from '@bellwether/testbed';
import { expect, it, onTestFinished } from 'vitest';
import { SERVER, Supervisors, WHY_NO_RUN } from './supervisors.ts';

const MIGRATION = 'for row in $(seq 130); do echo $row >>"$JOURNAL"; sleep 1; done; exec "$@"';

it.skipIf(WHY_NO_RUN)(
  titled('a migration that is still working continues', WHY_NO_RUN),
  { timeout: 240_000 },
  async () => {
    const group = await Supervisors.create({ program: ['sh', '-c', MIGRATION, 'sh', ...SERVER] });
    onTestFinished(() => group.destroy());
    for (const it of group.all) it.start();
    const OUTCOME = /the program is ready|was not ready after.*/;
    const outcomes = group.all.map((it) => it.process!.waitForOutput(OUTCOME));
    expect((await Promise.any(outcomes))[0]).toBe('the program is ready');
    expect(group.executions('1')).toBe(1);
  },
);
