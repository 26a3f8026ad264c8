import { expect, it, onTestFinished } from 'vitest';
import { afterReopenLogs, onReopenLogs, prepareReopening } from '../../src/common/log/reopen.ts';

it('reports a reopening only after files that were opened later have been reopened too', () => {
  const steps: string[] = [];
  onTestFinished(afterReopenLogs(() => steps.push('report')));
  onTestFinished(onReopenLogs(() => void steps.push('audit log')));
  prepareReopening()();
  expect(steps).toEqual(['audit log', 'report']);
});
