import { predict } from '@bellwether/availability';
import { type NodeFigures, withFigures } from './live-cluster.ts';
import { failoversOf } from './plan-report.ts';
import { assumedScenario, checkedPlan } from './plan-scenario.ts';

/** The dashboard's forecast: `bellwether plan --measured` with the default assumptions. */
export function predictFor(node: object) {
  const { scenario } = checkedPlan(withFigures(assumedScenario(), node as NodeFigures));
  const { mtbfMs, mttrMs } = scenario.failures;
  return {
    failovers: failoversOf(scenario),
    plannedAvailability: predict(scenario).availability,
    assumed: { mtbfMs, mttrMs },
  };
}
