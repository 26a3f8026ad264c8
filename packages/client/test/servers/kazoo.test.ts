import { Partner, whyNoKazoo } from '@bellwether/testbed';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Client } from '../../src/client.ts';
import {
  Counter,
  GroupMembership,
  LeaderElection,
  Lock,
  PriorityQueue,
  Semaphore,
} from '../../src/recipes/index.ts';
import { Ensemble } from './ensemble.ts';
import { testSharedRecipes, waits } from './partner-suite.ts';
import { SYSTEMS } from './systems.ts';

const missing = SYSTEMS[0]!.missing ?? whyNoKazoo();
const title = missing === undefined ? 'kazoo' : `kazoo (skipped: ${missing})`;

describe.skipIf(missing !== undefined)(title, () => {
  let ensemble: Ensemble;
  let client: Client;
  let kazoo: Partner;

  beforeAll(async () => {
    ensemble = await Ensemble.start(SYSTEMS[0]!, 1);
    client = await Client.connect(ensemble.connectString);
    kazoo = await Partner.kazoo(ensemble.connectString);
  }, 60_000);
  afterAll(async () => {
    await kazoo.end();
    await client.close();
    await ensemble.stop();
  });

  testSharedRecipes({ layout: 'kazoo', met: 'MET' }, () => ({ client, partner: kazoo }));

  it('appears among the contenders of a lock, and sees our leases', async () => {
    expect(await kazoo.ask('lock /named')).toBe('ACQUIRED');
    const lock = new Lock(client, '/named', { id: 'ours' });
    const acquiring = lock.acquire();
    await expect.poll(() => lock.contenders(), { timeout: 15_000 }).toEqual(['kazoo', 'ours']);
    expect(await kazoo.ask('release /named')).toBe('RELEASED');
    await (await acquiring).release();
    const lease = await new Semaphore(client, '/one', 1, { layout: 'kazoo' }).acquire();
    expect(await kazoo.ask('trylease /one 1')).toBe('TRIED false');
    await lease.release();
  });

  it('elections have one leader across both libraries', async () => {
    const election = new LeaderElection(client, '/election', { id: 'one' });
    const leadership = await election.campaign();
    const second = new LeaderElection(client, '/election', { id: 'two' }).campaign();
    await expect.poll(() => kazoo.ask('contenders /election')).toBe('CONTENDERS one,two');
    await leadership.release();
    const next = await second;
    const leading = kazoo.ask('lead /election');
    expect(await waits(leading)).toBe('waits');
    await next.release();
    expect(await leading).toBe('LED [True]');
    await election.campaign();
    expect((await election.leader())?.id).toBe('one');
    await election.resign();
  });

  it('shares counters and queues', async () => {
    const counter = new Counter(client, '/counter');
    await counter.add(40);
    expect(await kazoo.ask('count /counter 2')).toBe('COUNTED 42');
    await client.sync();
    expect(await counter.value()).toBe(42);
    const queue = new PriorityQueue(client, '/queue');
    await queue.put('later', 200);
    await queue.put('first', 5);
    expect(await kazoo.ask('take /queue')).toBe('TOOK first True');
    expect(await kazoo.ask('put /queue theirs 7')).toBe('PUT');
    await client.sync();
    const item = await queue.take();
    expect(item.data.toString()).toBe('theirs');
    await item.complete();
    expect((await queue.take()).data.toString()).toBe('later');
  });

  it('shares a party', async () => {
    const group = new GroupMembership(client, '/party', { layout: 'kazoo' });
    const ann = await group.join('ann');
    expect(await kazoo.ask('join /party bob')).toBe('JOINED');
    expect(await kazoo.ask('members /party')).toBe('MEMBERS ann,bob');
    await client.sync();
    expect([...(await group.members()).keys()].toSorted()).toEqual(['ann', 'bob']);
    expect(await kazoo.ask('leave /party')).toBe('LEFT');
    await ann.close();
    expect(await kazoo.ask('members /party')).toBe('MEMBERS ');
  });
});
