import { test, vi } from 'vitest';
import { runUnder } from './under-fakes.cjs';

test('fake timers', { timeout: 60_000 }, () =>
  runUnder({
    install: () => vi.useFakeTimers(),
    uninstall: () => vi.useRealTimers(),
    advance: (ms) => vi.advanceTimersByTime(ms),
  }),
);
