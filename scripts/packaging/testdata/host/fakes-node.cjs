const { test } = require('node:test');
const { runUnder } = require('./under-fakes.cjs');

void test('fake timers', ({ mock: { timers } }) =>
  runUnder({
    install: () => timers.enable(),
    uninstall: () => timers.reset(),
    advance: (ms) => timers.tick(ms),
  }));
