import { Partner, whyNoCurator } from '@bellwether/testbed';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Client } from '../../src/client.ts';
import {
  Counter,
  GroupMembership,
  LeaderElection,
  Lock,
  ServiceRegistry,
  SharedValue,
} from '../../src/recipes/index.ts';
import { Ensemble } from './ensemble.ts';
import { testSharedRecipes, waits } from './partner-suite.ts';
import { SYSTEMS } from './systems.ts';

const layout = 'curator';

const missing = SYSTEMS[0]!.missing ?? whyNoCurator();
const title = missing === undefined ? 'Curator' : `Curator (skipped: ${missing})`;

describe.skipIf(missing !== undefined)(title, () => {
  let ensemble: Ensemble;
  let client: Client;
  let curator: Partner;

  beforeAll(async () => {
    ensemble = await Ensemble.start(SYSTEMS[0]!, 1);
    client = await Client.connect(ensemble.connectString);
    curator = await Partner.curator(ensemble.connectString);
  }, 120_000);
  afterAll(async () => {
    await curator.end();
    await client.close();
    await ensemble.stop();
  });

  testSharedRecipes({ layout, met: 'MET true true' }, () => ({ client, partner: curator }));

  it('latches and elections agree on one leader', async () => {
    const election = new LeaderElection(client, '/latch', { layout, id: 'ours' });
    expect(await curator.ask('latch /latch theirs')).toBe('ACQUIRED');
    expect((await election.leader())?.id).toBe('theirs');
    const campaigning = election.campaign();
    expect(await waits(campaigning)).toBe('waits');
    expect(await curator.ask('release /latch')).toBe('RELEASED');
    const leadership = await campaigning;
    expect(await curator.ask('leader /latch')).toBe('LEADER ours');
    const latching = curator.ask('latch /latch again');
    expect(await waits(latching)).toBe('waits');
    await leadership.release();
    expect(await latching).toBe('ACQUIRED');
    expect(await curator.ask('release /latch')).toBe('RELEASED');
  });

  it('a LeaderSelector waits for our lock', async () => {
    const hold = await new Lock(client, '/select', { layout }).acquire();
    const selecting = curator.ask('select /select');
    expect(await waits(selecting)).toBe('waits');
    await hold.release();
    expect(await selecting).toBe('SELECTED true');
  });

  it('shares counters of four and eight bytes, and shared values', async () => {
    const count = new Counter(client, '/count', { layout });
    expect(await count.add(40)).toBe(40);
    expect(await curator.ask('count /count 2')).toBe('COUNTED 42');
    await client.sync();
    expect(await count.value()).toBe(42);
    const long = new Counter(client, '/long', { layout: 'curatorAtomicLong' });
    expect(await long.add(2 ** 40)).toBe(2 ** 40);
    expect(await curator.ask('long /long 7')).toBe(`COUNTED ${2 ** 40 + 7}`);
    await client.sync();
    expect(await long.add(-8)).toBe(2 ** 40 - 1);
    const value = new SharedValue(client, '/value');
    await value.set('ours');
    expect(await curator.ask('value /value theirs')).toBe('WAS ours');
    await client.sync();
    expect((await value.get())?.data.toString()).toBe('theirs');
  });

  it('shares a group', async () => {
    const group = new GroupMembership(client, '/group');
    const ann = await group.join('ann', 'a');
    expect(await curator.ask('join /group bob b')).toBe('JOINED');
    await expect.poll(() => curator.ask('members /group')).toBe('MEMBERS ann=a,bob=b');
    await client.sync();
    const members = await group.members();
    expect([...members].map(([id, data]) => `${id}=${data.toString()}`).toSorted()).toEqual([
      'ann=a',
      'bob=b',
    ]);
    expect(await curator.ask('release /group')).toBe('RELEASED');
    await ann.close();
    expect(await curator.ask('members /group')).toBe('MEMBERS ');
  });

  it('discovers the services that we register, and vice versa', async () => {
    const registry = new ServiceRegistry(client, '/services');
    // Curator's deserializer requires the class name.
    const payload = { '@class': 'partner.Payload', note: 'hello' };
    const ours = { id: 'one', address: 'ours', port: 80, payload };
    const registration = await registry.register('web', ours);
    expect(await curator.ask('discover /services web')).toBe('FOUND one@ours:80 true hello');
    await registration.setHealth('unhealthy');
    expect(await curator.ask('discover /services web')).toBe('FOUND one@ours:80 false hello');
    const directory = await registry.discover('web');
    expect(await curator.ask('register /services web two')).toBe('REGISTERED');
    const found = await directory.waitForInstance();
    expect(found).toMatchObject({ id: 'two', address: 'curators', port: 8080, enabled: true });
    expect(found.payload).toMatchObject({ note: 'of curator' });
    expect(await curator.ask('release /services')).toBe('RELEASED');
    await expect.poll(() => directory.instances.map(({ id }) => id)).toEqual(['one']);
    directory.close();
    await registration.close();
  });
});
