import { openDatabase } from 'bellwether/sqlite';
import { expect, it } from 'vitest';
import { memoryWitness } from '../../../src/testing.ts';
import { scratchDirectory } from '../../support/scratch.ts';
import { metricsOf, SLOW } from './handler-calls.ts';
import { linkedHosts, type LinkedReplica } from './linked-replicas.ts';

const migrations = ['CREATE TABLE carts (n)'];
const open = ({ app }: LinkedReplica) => openDatabase({ app, name: 'orders', migrations });
const metrics = ({ app }: LinkedReplica) => expect.poll(() => metricsOf(app.handler), SLOW);

it.for(['crash', 'graceful stop'])(
  'the replica with the database continues, if the link fails before the other opens it after a %s',
  async (how, test) => {
    const hosts = await linkedHosts(2, test);
    const store = memoryWitness();
    let turn = Promise.resolve();
    let onRequestOfB = (): void => {};
    const ofA: typeof store = {
      ...store,
      compareAndSet: (...args) => turn.then(() => store.compareAndSet(...args)),
    };
    const ofB: typeof store = {
      ...store,
      read: (...args) => store.read(...args).finally(onRequestOfB),
      compareAndSet: (...args) => store.compareAndSet(...args).finally(onRequestOfB),
    };
    const optionsOfB = { witness: ofB, dataDir: scratchDirectory() };
    const [a, earlier] = await Promise.all([
      hosts.start(0, { witness: ofA, dataDir: scratchDirectory() }),
      hosts.start(1, optionsOfB),
    ]);
    const [db] = await Promise.all([open(a), open(earlier)]);
    await metrics(a).toMatchObject({ 'group_failures_tolerated{group="orders"}': 1 });
    await (how === 'crash' ? earlier.kill() : earlier.app.close());
    await db.run('INSERT INTO carts VALUES (1)');
    const b = await hosts.start(1, optionsOfB);
    for (const replica of [a, b]) await metrics(replica).toMatchObject({ witness_armed: 1 });

    // B gets to read the record and to claim it before A does.
    let requests = 0;
    turn = new Promise((resolve) => (onRequestOfB = () => void (++requests === 2 && resolve())));
    hosts.cutOff(1);
    await a.app.map('flags').set('beta', true);
    await db.run('INSERT INTO carts VALUES (2)');
    expect(a.backend.problem).toBeUndefined();

    hosts.heal();
    expect(await (await open(b)).all('SELECT n FROM carts')).toEqual([{ n: 1 }, { n: 2 }]);
  },
);

it('a replica whose release has no database outlasts one that has', async (test) => {
  const hosts = await linkedHosts(2, test);
  const witness = memoryWitness();
  const start = (host: number) => hosts.start(host, { witness, dataDir: scratchDirectory() });
  const [a, b] = await Promise.all([start(0), start(1)]);
  await open(a);
  await metrics(b).toMatchObject({ witness_armed: 1 });
  await a.kill();
  await b.app.map('flags').set('beta', true);
  await metrics(b).toMatchObject({ write_copies: 1 });
});
