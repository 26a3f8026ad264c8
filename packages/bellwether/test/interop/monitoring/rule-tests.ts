import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect } from 'vitest';
import { scratchDirectory } from '../../support/scratch.ts';
import { DEPLOY } from './queries.ts';

const FIRING = 'count by (alertname) (ALERTS{alertstate="firing"})';

/** A `promql_expr_test`: exactly these alerts fire, each once. */
export const firingAt = (time: string, ...alerts: readonly string[]) => ({
  expr: FIRING,
  eval_time: time,
  exp_samples: alerts.map((name) => ({ labels: `{alertname="${name}"}`, value: 1 })),
});

/** Runs promtool's unit tests on the shipped alerts, with one sample a minute. */
export function expectRules(cases: readonly object[], files = ['alerts.yaml']): void {
  const tests = cases.map((each) => ({ interval: '1m', ...each }));
  const plan = JSON.stringify({ rule_files: files.map((name) => join(DEPLOY, name)), tests });
  const file = join(scratchDirectory({ 'tests.yaml': plan }), 'tests.yaml');
  const outcome = spawnSync('promtool', ['test', 'rules', file], { encoding: 'utf8' });
  expect(outcome.status, outcome.stdout + outcome.stderr).toBe(0);
}
