import { describe, expect, it } from 'vitest';
import { replicasApplication, type WitnessPlan } from '../src/formation/simulate-formation.ts';
import { simulateAny } from '../src/index.ts';
import { describeFailure } from '../src/summary.ts';

const DISKS = { isDurable: true };

/** Each step checks its own outcome. Returns the witness's counts. */
async function run(plan: WitnessPlan, nodes = 2, seed = 1): Promise<Record<string, number>> {
  const application = replicasApplication({ start: 'calm', ...plan });
  const result = await simulateAny({ seed, nodes, application });
  expect(describeFailure(result).join('\n')).toBe('');
  return { continuedAlone: 0, replacedClusters: 0, ...result.witness };
}

describe('replicas with a witness', { timeout: 120_000 }, () => {
  it.for([{}, DISKS])('continue within a second when one of two is lost: %o', async (settings) => {
    const steps = ['lost-partner', 'lost-partner', 'lost-partner'];
    expect(await run({ steps, settings })).toMatchObject({
      continuedAlone: 3,
      replacedClusters: 0,
    });
  });

  it('keep their queues through that, and a dead connection to the witness', async () => {
    const steps = ['lost-partner', 'dead-connection'];
    expect(await run({ steps, settings: { hasQueues: true } })).toMatchObject({
      continuedAlone: 2,
      cancelled: 1,
    });
  });

  it.for([3, 5, 6])('continue although the survivor was just frozen (seed %i)', async (seed) => {
    expect(await run({ steps: ['thawed-survivor'] }, 2, seed)).toMatchObject({
      continuedAlone: 2,
      cancelled: 1,
    });
  });

  it.for([1, 2, 3])('do not serve from %i restored volumes', async (nodes) => {
    const counts = await run({ steps: ['old-disks'], settings: DISKS }, nodes);
    expect(counts['witnessRefused']).toBeGreaterThan(0);
  });

  it('repair an old copy of an only voter during an outage of the witness', async () => {
    expect(await run({ steps: ['old-survivor'], settings: DISKS })).toMatchObject({
      continuedAlone: 2,
    });
  });

  it('respect a minimum of two copies', async () => {
    expect(await run({ steps: ['two-copies'], settings: { minCopies: 2 } })).toMatchObject({
      continuedAlone: 0,
    });
  });

  it('continue on exactly one side of a failed link', async () => {
    expect(await run({ steps: ['cut-link'] })).toMatchObject({
      continuedAlone: 1,
      replacedClusters: 0,
    });
  });

  it('ask it rarely, and need it for no write or deploy', async () => {
    const steps = [
      'quiet-witness',
      'quiet-outage',
      'troubled-witness',
      'rolling-deploy-in-outage',
      'failed-rollout-in-outage',
    ];
    expect(await run({ steps })).toMatchObject({ continuedAlone: 0, replacedClusters: 0 });
  });

  it('outlast bad releases of a single replica', async () => {
    const steps = ['failed-rollout', 'failed-rollout', 'failed-rollout-in-outage'];
    expect(await run({ steps }, 1)).toMatchObject({ replacedClusters: 0 });
  });

  it('wait with a stale disk, and name the remedy', async () => {
    const counts = await run({ steps: ['stale-return'], settings: DISKS });
    expect(counts).toMatchObject({ witnessRefused: 1, replacedClusters: 0 });
  });

  it('report a restart from a stale state without disks', async () => {
    expect(await run({ steps: ['stale-return'] })).toMatchObject({ replacedClusters: 1 });
  });

  it('finish a first start with disks whose founder has crashed', async () => {
    expect(await run({ start: 'interrupted', steps: [], settings: DISKS })).toMatchObject({
      replacedClusters: 0,
    });
  });

  it('start one cluster, whatever DNS says', async () => {
    expect(await run({ start: 'confused', steps: ['hidden-cluster'] })).toMatchObject({
      replacedClusters: 0,
    });
  });

  it.for(['lost-majority', 'lost-cluster', 'zombie-cluster', 'stranded-majority'])(
    'continue without an operator after a %s',
    async (step) => {
      const counts = await run({ steps: [step] }, 3);
      expect(counts['replacedClusters']).toBeGreaterThan(0);
      expect(counts['operatorRestarts']).toBeUndefined();
    },
  );

  it('are not replaced by a worker that is cut off from its own host', async () => {
    const settings = {
      layout: 'workers',
      hosts: 3,
      isDynamic: false,
      countsHosts: true,
      expectedReplicas: 3,
    } as const;
    expect(await run({ steps: ['stranded-majority'], settings }, 6)).toMatchObject({
      replacedClusters: 0,
    });
  });

  it.for(['deleted', 'restored', 'forbidden', 'foreign'])('report a %s record', async (how) => {
    const counts = await run({ steps: ['lost-partner', `${how}-record`] });
    expect(counts[how]).toBeGreaterThan(0);
  });
});
