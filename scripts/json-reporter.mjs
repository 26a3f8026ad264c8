// Vitest's JSON report, with the errors of hooks inside `describe`, which it otherwise leaves out.
import { JsonReporter } from 'vitest/node';

export default class JsonReporterWithHookErrors extends JsonReporter {
  onTestRunEnd(modules) {
    return super.onTestRunEnd(modules.map((module) => ({ task: withHookErrors(module) })));
  }
}

/** A copy, because the other reporters print these errors themselves. */
function withHookErrors(module) {
  const errors = [module, ...module.children.allSuites()].flatMap((suite) => suite.errors());
  const message = errors.map((error) => error.message).join('\n');
  return { ...module.task, result: { ...module.task.result, errors: [{ message }] } };
}
