// Prints progress, the failures with their output, what was skipped and why, and the slowest files.
import { DefaultReporter, type TestCase, type TestModule, type TestModuleState } from 'vitest/node';

const PROGRESS_INTERVAL_MS = 30_000;
const FILES_NAMED_MAX = 3;

const nameOf = ({ relativeModuleId }: TestModule): string =>
  relativeModuleId.replace(/^packages\/|\/test(?=\/)|\.test\.ts$/g, '');

/** A test gives its reason to `context.skip`, or in its title through testbed's `titled`. */
function whySkipped(test: TestCase): string {
  const result = test.result();
  const note = result.state === 'skipped' ? result.note : undefined;
  const inTitle = /\(skipped: (.*?)\)(?: >|$)/.exec(test.fullName)?.[1];
  return note ?? inTitle ?? (test.module.ok() ? 'not applicable here' : 'after a failure');
}

function describeSkipped(modules: readonly TestModule[]): string[] {
  const byReason = new Map<string, string[]>();
  for (const test of modules.flatMap(({ children }) => [...children.allTests('skipped')])) {
    const reason = whySkipped(test);
    byReason.set(reason, [...(byReason.get(reason) ?? []), nameOf(test.module)]);
  }
  return [...byReason].map(([reason, names]) => {
    const files = [...new Set(names)];
    const others = files.splice(FILES_NAMED_MAX).length;
    const more = others > 0 ? ` and ${others} more` : '';
    return `skipped ${names.length} in ${files.join(', ')}${more}: ${reason}`;
  });
}

function describeSlowest(modules: readonly TestModule[]): string {
  const secondsOf = (module: TestModule): number => module.diagnostic().duration / 1000;
  const slowest = modules.toSorted((a, b) => secondsOf(b) - secondsOf(a)).slice(0, FILES_NAMED_MAX);
  return `slowest: ${slowest.map((it) => `${nameOf(it)} ${secondsOf(it).toFixed(0)} s`).join(', ')}`;
}

export default class ShortReporter extends DefaultReporter {
  #files = 0;
  #done = 0;
  #reportedMs = performance.now();

  override onTestRunStart(...[files]: Parameters<DefaultReporter['onTestRunStart']>): void {
    this.#files = files.length;
    // A file that runs alone may be run for the figures that it prints.
    if (files.length > 1) this.silent ||= 'passed-only';
    super.onTestRunStart(files);
  }

  protected override printTestModule(module: TestModule): void {
    this.#done += 1;
    if (!module.ok()) super.printTestModule(module);
    // A terminal has vitest's own progress display.
    if (this.isTTY || performance.now() - this.#reportedMs < PROGRESS_INTERVAL_MS) return;
    this.#reportedMs = performance.now();
    const { shard } = this.ctx.config;
    const total = shard ? `about ${Math.round(this.#files / shard.count)}` : this.#files;
    this.log(`${this.#done} of ${total} files`);
  }

  protected override printTestCase(state: TestModuleState, test: TestCase): void {
    if (!test.ok()) super.printTestCase(state, test);
  }

  override onTestRunEnd(...results: Parameters<DefaultReporter['onTestRunEnd']>): void {
    const [modules] = results;
    const isFiltered = this.ctx.config.testNamePattern !== undefined;
    if (!isFiltered) for (const line of describeSkipped(modules)) this.log(line);
    if (modules.length > 1) this.log(describeSlowest(modules));
    super.onTestRunEnd(...results);
  }
}
