// Prints each failure with its message, then "N passed, N failed", from vitest's JSON reports, given
// as the arguments. A file `*.cause` has the outcome of another step of CI, which counts as one
// test. Exit code 0 only when at least one test ran and none failed. Plain JavaScript,
// so that it works when nothing was built.
import { readFileSync } from 'node:fs';
import { basename, relative } from 'node:path';

const FAILURES_SHOWN_MAX = 20;
const MESSAGE_LINES_MAX = 12;
const LINE_CHARACTERS_MAX = 300;
const FRAME_OF_A_TOOL = /^\s+at .*(?:node_modules|node:|<anonymous>\))/;

/** A file that can't be loaded, or whose hook throws, fails without a failed test. */
function failuresIn({ name, status, message, assertionResults }) {
  const file = relative(process.cwd(), name);
  const tests = assertionResults.filter((test) => test.status === 'failed');
  if (status === 'failed' && tests.length === 0) {
    return [{ name: file, message: message || 'a hook failed' }];
  }
  return tests.map(({ fullName, failureMessages }) => ({
    name: `${file} > ${fullName}`,
    // The report has this placeholder instead of a timeout's message.
    message: failureMessages.join('\n').replace('STACK_TRACE_ERROR', 'timed out'),
  }));
}

function totalsOfStep(file) {
  const message = readFileSync(file, 'utf8').trim();
  const failures = message === 'passed' ? [] : [{ name: basename(file, '.cause'), message }];
  return { passed: 1 - failures.length, failures, skipped: 0 };
}

function totalsOf(file) {
  try {
    if (file.endsWith('.cause')) return totalsOfStep(file);
    const report = JSON.parse(readFileSync(file, 'utf8'));
    return {
      passed: report.numPassedTests,
      failures: report.testResults.flatMap(failuresIn),
      skipped: report.numPendingTests + report.numTodoTests,
    };
  } catch ({ message }) {
    return { passed: 0, failures: [{ name: 'no report of the tests', message }], skipped: 0 };
  }
}

function show({ name, message }) {
  console.log(`FAILED ${name}`);
  const lines = message.split('\n').filter((line) => !FRAME_OF_A_TOOL.test(line));
  for (const line of lines.slice(0, MESSAGE_LINES_MAX)) {
    console.log(`  ${line.slice(0, LINE_CHARACTERS_MAX)}`);
  }
}

const totals = process.argv.slice(2).map(totalsOf);
const sum = (count) => totals.reduce((all, each) => all + each[count], 0);
const failures = totals.flatMap((each) => each.failures);
const passed = sum('passed');
const failed = failures.length;
const skipped = sum('skipped');
failures.slice(0, FAILURES_SHOWN_MAX).forEach(show);
console.log(`${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`);
if (passed === 0) console.error('no test passed, which counts as a failure');
process.exitCode = passed > 0 && failed === 0 ? 0 : 1;
