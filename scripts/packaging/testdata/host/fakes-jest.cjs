const { jest: tools, test } = require('@jest/globals');
const { runUnder } = require('./under-fakes.cjs');

test.each([{ legacyFakeTimers: false }, { legacyFakeTimers: true }])(
  'fake timers, %j',
  (options) => {
    tools.resetModules();
    return runUnder({
      install: () => tools.useFakeTimers(options),
      uninstall: () => tools.useRealTimers(),
      advance: (ms) => tools.advanceTimersByTime(ms),
    });
  },
  60_000,
);
