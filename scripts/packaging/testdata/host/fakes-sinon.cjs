const FakeTimers = require('@sinonjs/fake-timers');
const { runUnder } = require('./under-fakes.cjs');

let clock;
void runUnder({
  // The sockets of Node.js itself stop when the real process.nextTick is replaced.
  install: () => (clock = FakeTimers.install({ toNotFake: ['nextTick'] })),
  uninstall: () => clock.uninstall(),
  advance: (ms) => clock.tick(ms),
}).then(() => console.log('1 passed'));
