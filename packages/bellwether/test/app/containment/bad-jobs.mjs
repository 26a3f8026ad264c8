/* A replica whose job ends its process while the map entry `fault` names a way to do so. */
import { AsyncResource } from 'node:async_hooks';
import { EventEmitter, once } from 'node:events';
import { writeSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { createTask } from 'node-cron';
import { connectToCluster, joinCluster, nodeCronCoordinator } from '../../../dist/index.js';

const { kind, isScript, ...options } = JSON.parse(process.argv[2]);
const print = (line) => writeSync(1, `${line}\n`);
const app = await (isScript ? connectToCluster : joinCluster)({
  dataDir: ':memory:',
  log: false,
  ...options,
});
app.on('error', (error, source) => print(`${error.code} ${source}: ${error.message}`));

const kept = [];
const allocate = () => kept.push(Array.from({ length: 50_000 }, () => ({})));
const FAULTS = {
  exit: () => process.exit(1),
  exitZero: () => process.exit(0),
  throwOutside: AsyncResource.bind(() => FAULTS.throw()),
  throwInTimer: () => void setTimeout(() => JSON.parse('uncaught')),
  blockLong: () =>
    print(`resumed: ${Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20_000)}`),
  throw: () => void Promise.reject(new Error('uncaught')),
  throwLater: () => void setTimeout(FAULTS.throw, 200),
  close: () => closeOn('uncaughtException'),
  closeOnRejection: () => closeOn('unhandledRejection'),
  block: () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0),
  exhaustHeap: () => {
    for (;;) allocate();
  },
  kill: () => process.kill(process.pid, 'SIGKILL'),
};
function closeOn(event) {
  process.once(event, () => void app.close().finally(FAULTS.exit));
  FAULTS.throw();
}
const flags = app.map('flags');
let hasStruck = false;
function work() {
  // Ticks that catch up may follow before a late fault has its effect.
  if (hasStruck) return;
  const fault = flags.get('fault');
  print(fault === undefined ? 'works' : 'strikes');
  hasStruck = fault !== undefined;
  FAULTS[fault]?.();
}

const SECONDLY = '* * * * * *';
if (kind === 'cron') app.cron('bad', SECONDLY, work);
if (kind === 'singleton') {
  app.singleton('bad', ({ signal }) => {
    flags.on(
      'change',
      AsyncResource.bind(() => signal.aborted || work()),
    );
    work();
  });
}
if (kind === 'node-cron') {
  const runCoordinator = nodeCronCoordinator(app);
  await createTask(SECONDLY, work, { name: 'bad', distributed: true, runCoordinator }).start();
}
/** It outlasts the other members, and then needs their majority. */
async function outlast({ value, signal }) {
  print('strikes');
  FAULTS[value]?.();
  while (app.members.size > 1) await once(app.members, 'change', { signal });
  for (let writes = 0; writes < 500; writes++) await app.client.setData('/apps', '', { signal });
  print('finished');
}
if (kind === 'queue') {
  print('works');
  app.queue('q').work(outlast);
}
if (kind === 'two queues') {
  print('works');
  app.queue('q').work(async (item) => {
    await outlast(item);
    // Short items of this replica, which begin after the other members have left.
    for (let count = 0; count < 20; count++)
      await once(shortItems, 'done', { signal: item.signal });
    print('outlasted');
  });
  const shortItems = new EventEmitter();
  app.queue('short').work(async ({ value }) => {
    await app.queue('short').put(value + 1, { key: `${value + 1}` });
    print('short');
    shortItems.emit('done');
  });
}
if (kind === 'long cron') {
  print('works');
  app.cron('long', SECONDLY, (run) => flags.has('fault') && outlast(run));
}
if (kind === 'bystanders') {
  app.singleton('good', () => print('works'));
  app.queue('q').work(async ({ signal }) => {
    print('item');
    setInterval(print, 500, 'lasted');
    const finished = new Promise((resolve) => flags.on('change', resolve));
    if (!flags.has('finish')) await Promise.race([finished, once(signal, 'abort')]);
  });
  // Like a request, this belongs to no job.
  createInterface(process.stdin).on('line', (fault) => FAULTS[fault]());
}
if (options.metadata === 'exits at SIGTERM') process.on('SIGTERM', FAULTS.exitZero);
if (options.metadata === 'with a good job') app.cron('good', SECONDLY, () => print('good'));
print('ready');
