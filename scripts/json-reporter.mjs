// Vitest's JSON report, with the errors of hooks inside `describe`, which it otherwise leaves out.
import { JsonReporter } from 'vitest/node';

export default class JsonReporterWithHookErrors extends JsonReporter {
  async onTestRunEnd(modules) {
    this.hookErrors = new Map(modules.map((module) => [module.moduleId, hookErrorsOf(module)]));
    await super.onTestRunEnd(modules);
  }

  async writeReport(text) {
    const report = JSON.parse(text);
    for (const file of report.testResults) file.message ||= this.hookErrors.get(file.name);
    await super.writeReport(JSON.stringify(report));
  }
}

function hookErrorsOf(module) {
  const errors = [...module.children.allSuites()].flatMap((suite) => suite.errors());
  return errors.map(({ message }) => message).join('\n');
}
