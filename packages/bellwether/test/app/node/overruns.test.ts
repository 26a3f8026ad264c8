/* Work that takes longer than the application allows for. */
import { expect, it } from 'vitest';
import { joinCluster } from '../../../src/app/index.ts';
import { startTestServer } from '../../../src/testing.ts';
import { PATIENT, untilEmpty } from '../queues/support.ts';
import { gate, untilAborted } from '../replicas.ts';

it('a holder that outlasts the drain keeps its lock while it cleans up', async () => {
  await using app = await joinCluster({
    dataDir: ':memory:',
    closeOnSignals: false,
    log: false,
    drainTimeoutMs: 1,
  });
  let wasHeld = false;
  const using = app.lock('l').use(async (hold) => {
    void app.close();
    await untilAborted(hold.signal);
    wasHeld = (await app.client.exists(hold.path)) !== null && hold.isHeld;
  });
  await expect(using).rejects.toMatchObject({ code: 'lost' });
  expect(wasHeld).toBe(true);
});

it('an item whose function returns because of its signal is not done', async () => {
  await using app = await joinCluster({
    dataDir: ':memory:',
    closeOnSignals: false,
    log: false,
    drainTimeoutMs: 1,
  });
  await app.queue('q').put(1);
  const started = gate();
  const using = app.queue('q').use(({ signal }) => {
    started.open();
    return untilAborted(signal);
  });
  await started.opened;
  void app.close();
  await expect(using).rejects.toThrow('the application is closing');
});

it('an item that blocks the event loop is done if no other worker has taken it', async () => {
  await using server = await startTestServer();
  await using app = await joinCluster({
    servers: server.connectString,
    closeOnSignals: false,
    log: false,
    sessionTimeoutMs: 1_000,
  });
  const [queue, attempts] = [app.queue('q'), [] as number[]];
  await queue.put(1);
  queue.work(({ attempt }) => {
    attempts.push(attempt);
    const { client } = app;
    const blockMs = client.sessionSafeUntilMs - client.runtime.nowMs() + 200;
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, blockMs);
  });
  await untilEmpty(queue);
  expect(attempts).toEqual([1]);
});

it(
  'jobs that continue after the default drain finish, and count as done',
  { timeout: 60_000 },
  async () => {
    await using server = await startTestServer();
    const options = { servers: server.connectString, closeOnSignals: false, log: false } as const;
    await using app = await joinCluster(options);
    const end = gate();
    let runs = 0;
    const work = () => (runs++, end.opened);
    app.queue('long').work(work);
    // This worker gives its run up well after the others' drain, and so marks that time.
    const marker = app.queue('marker').work(work, { stopTimeoutMs: 11_000 });
    await app.cron('c', '@yearly', work).runNow();
    await Promise.all([app.queue('long').put(1), app.queue('marker').put(1)]);
    await expect.poll(() => runs, PATIENT).toBe(3);
    await Promise.all([app.close(), marker.stop().then(() => end.open())]);
    await using next = await joinCluster(options);
    expect(await next.queue('long').status()).toMatchObject({ totals: { done: 1, failedRuns: 0 } });
    expect(await next.cron('c', '@yearly', work).status()).toMatchObject({
      totals: { succeeded: 1 },
    });
  },
);
