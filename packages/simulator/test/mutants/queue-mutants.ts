import { type Mutant, patch } from './mutant.ts';

const QUEUES = 'bellwether/src/objects/queues';
const ON_REPLICAS = { application: 'replicas', nodes: 3 } as const;

/** Bugs in an application's queues, and in the containment of work that crashes. */
export const QUEUE_MUTANTS: readonly Mutant[] = [
  {
    name: 'aborted-run-is-done',
    what: 'a function that returns after its signal has aborted completes its item',
    ...ON_REPLICAS,
    patches: [
      patch(
        `${QUEUES}/run.ts`,
        'const interruption = this.#interruption',
        'const interruption = undefined as Failure | undefined',
      ),
    ],
    seedsMax: 40,
  },
  {
    name: 'item-held-after-timeout',
    what: 'a function that has lost its item still holds it when the next attempt starts',
    ...ON_REPLICAS,
    patches: [
      patch(`${QUEUES}/claim.ts`, 'this.#isMarked && this.parts', 'this.#isMarked || this.parts'),
    ],
    seedsMax: 40,
  },
  {
    name: 'one-attempt-too-many',
    what: 'an item runs again after its last attempt',
    ...ON_REPLICAS,
    patches: [patch(`${QUEUES}/fates.ts`, 'used >= limit', 'used > limit')],
    seedsMax: 20,
  },
  {
    name: 'slots-are-local',
    what: 'each replica applies clusterConcurrency by itself',
    ...ON_REPLICAS,
    patches: [patch(`${QUEUES}/claims.ts`, 'if (slot) steps', "if (slot === '') steps")],
    seedsMax: 40,
  },
  {
    name: 'crashed-item-runs-at-once',
    what: 'an item that has killed one replica goes straight to the next',
    ...ON_REPLICAS,
    patches: [patch(`${QUEUES}/fates.ts`, 'verdict?.isBlamed === true', 'false')],
    seedsMax: 100,
  },
  {
    name: 'bystander-is-blamed',
    what: 'an item is blamed for the errors of requests',
    ...ON_REPLICAS,
    patches: [patch('bellwether/src/objects/crashes/exit-notes.ts', ": 'outside';", ": 'own';")],
    seedsMax: 100,
  },
  {
    name: 'running-cron-is-evicted',
    what: 'a cron job is taken from a silent replica during a run',
    ...ON_REPLICAS,
    patches: [
      patch(
        'bellwether/src/objects/jobs/cron-store.ts',
        '?.running.length)',
        '?.running.length === -1)',
      ),
    ],
    seedsMax: 300,
  },
];
