import { expect, it, vi } from 'vitest';
import type { Client } from '../../src/client.ts';
import { canHold, prepareHold } from '../../src/recipes/support/lease.ts';

it('confirms a session once for all holds that wait for it, even if the first gives up', async () => {
  let answer = (): void => undefined;
  const session = {
    runtime: { nowMs: () => 0, lease: { period: { leftMs: () => Infinity } } },
    sessionTimeoutMs: 5_000,
    paceMs: 5_000,
    sessionSafeUntilMs: 0,
    confirmSession: vi.fn(async () => {
      await new Promise<void>((resolve) => (answer = resolve));
      session.sessionSafeUntilMs = Infinity;
    }),
  };
  const client = session as unknown as Client;
  const cancel = new AbortController();
  const first = prepareHold(client, cancel.signal);
  const others = Array.from({ length: 400 }, () => prepareHold(client).then(() => canHold(client)));
  expect(session.confirmSession).toHaveBeenCalledTimes(1);
  cancel.abort();
  await first;
  answer();
  expect(await Promise.all(others)).not.toContain(false);
  expect(session.confirmSession).toHaveBeenCalledTimes(1);
});
