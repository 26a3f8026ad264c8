import type { RandomSource } from '@bellwether/simulator';
import type { Deployment } from './deployment.ts';
import { type Item, nowMs } from './events.ts';
import type { Replica } from './replica.ts';
import { until } from './waits.ts';

/** The items that were put into the application's queues, and what has become of them. */
export class Items {
  acknowledged = 0;
  readonly #deployment: Deployment;
  #open: { readonly item: Item; readonly atMs: number }[] = [];
  #sent = 0;

  constructor(deployment: Deployment) {
    this.#deployment = deployment;
  }

  /** Puts a random item. One with a key is put twice. */
  async put(replica: Replica, random: RandomSource): Promise<void> {
    // An earlier release would repeat a bad item for ever, and a long run would collect them.
    const { from, endureMinutes } = this.#deployment.settings;
    const isBad = from === undefined && endureMinutes === undefined && random.chance(0.1);
    const item: Item = {
      id: `item-${(this.#sent += 1)}`,
      queue: random.pick(['mixed', 'limited']),
      behaviour: isBad ? 'throws' : 'succeeds',
      attempts: isBad ? 2 : undefined,
      delayMs: random.pick([0, 0, 0, 300]),
      hasKey: random.chance(0.3),
    };
    await replica.call('POST', '/items', item);
    this.#open.push({ item, atMs: nowMs() });
    this.acknowledged += 1;
  }

  /** Stops expecting the items that were acknowledged from that time until now. */
  forgetSince(sinceMs: number): void {
    this.#open = this.#open.filter(({ atMs }) => atMs < sinceMs);
  }

  /** Waits until every item that was acknowledged before this call is done or failed. */
  async audit(): Promise<void> {
    const { releases, settings } = this.#deployment;
    // After a rollback, the others wait for the next upgrade.
    const canRun = ({ queue, delayMs }: Item): boolean =>
      releases.current === 'tested' || (queue === 'mixed' && delayMs === 0);
    const ids = this.#open.filter(({ item }) => canRun(item)).map(({ item }) => item.id);
    this.#open = this.#open.filter(({ item }) => !canRun(item));
    const [failed] = await untilEnded(this.#deployment, ids);
    if (failed !== undefined && settings.from !== undefined)
      throw new Error(`${failed} has failed`);
  }
}

/** Waits until these items are done or failed, and returns the failed ones. */
export async function untilEnded(
  deployment: Deployment,
  ids: readonly string[],
): Promise<readonly string[]> {
  let left = ids;
  await until(deployment, async () => {
    const done = new Set(deployment.events.find('done').map(({ id }) => id));
    left = left.filter((id) => !done.has(id));
    const replica = deployment.routed.find(({ isReady }) => isReady);
    const failed = new Set(await replica?.call<string[]>('GET', '/failed').catch(() => []));
    const open = left.filter((id) => !failed.has(id));
    return (
      open.length > 0 && `${open.length} items are neither done nor failed, such as ${open[0]}`
    );
  });
  return left;
}
