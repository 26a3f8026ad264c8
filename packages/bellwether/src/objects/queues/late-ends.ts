import type { Recorded } from './claim.ts';
import { type Item, itemOf, retireKey } from './fates.ts';
import { factsOf, type ItemFolder } from './layout.ts';
import type { QueueIndex } from './queue-index.ts';
import type { Step } from './queue-store.ts';
import type { QueueScope } from './scope.ts';
import { unlessTaken } from './steps.ts';

/** The consumer takes no items meanwhile, so an item that cannot be deleted is given up. */
const TRIES_MAX = 5;

type Place = readonly [folder: ItemFolder, name: string];

/** Completes items whose work was finished after their claim had ended, unless they run again. */
export class LateEnds {
  readonly #scope: QueueScope;
  readonly #pending = new Map<Item, (recorded: Recorded) => void>();
  /** Those whose deletion has had no reply. */
  readonly #inDoubt = new Set<Item>();
  readonly #tries = new WeakMap<Item, number>();
  #isClosed = false;

  constructor(scope: QueueScope) {
    this.#scope = scope;
  }

  get isEmpty(): boolean {
    return this.#pending.size === 0;
  }

  async add(item: Item): Promise<Recorded> {
    return this.#isClosed ? 'no' : new Promise((resolve) => this.#pending.set(item, resolve));
  }

  /** Call it again while items are left: they have moved in the meantime. */
  async perform(index: QueueIndex): Promise<void> {
    const items = [...this.#pending.keys()];
    const moved = placesById(index, new Set(items.map(({ facts }) => facts.id)));
    const placesOf = ({ name, facts }: Item): Place[] =>
      index.waiting.has(name) || index.heldBack.has(name) || index.crashed.has(name)
        ? [['entries', name]]
        : (moved.get(facts.id) ?? []);
    await Promise.all(items.map((item) => this.#complete(item, placesOf(item))));
  }

  close(): void {
    this.#isClosed = true;
    for (const item of this.#pending.keys()) this.#settle(item, 'no');
  }

  async #complete(item: Item, places: readonly Place[]): Promise<void> {
    const { store } = this.#scope;
    const tries = (this.#tries.get(item) ?? 0) + 1;
    this.#tries.set(item, tries);
    if (tries > TRIES_MAX) return this.#settle(item, 'no');
    const znodes = await store.read(places.map((place) => place.join('/')));
    if (znodes.includes(undefined)) return;
    // A later item may have the same id.
    const place = places.find(([, name], at) => {
      const { putMs, key } = itemOf(name, znodes[at]!).facts;
      return putMs === item.facts.putMs && key === item.facts.key;
    });
    if (place === undefined) return this.#settle(item, 'no');
    const [folder, name] = place;
    const steps: Step[] = [
      { op: 'delete', path: `runs/${name}`, isOptional: true },
      ...retireKey(this.#scope, item.facts),
      { op: 'delete', path: `${folder}/${name}` },
    ];
    const change = { steps: folder === 'entries' ? unlessTaken(name, steps) : steps };
    const [isDone] = await store.applyOrThrow([change]).catch((error: unknown) => {
      this.#inDoubt.add(item);
      throw error;
    });
    if (isDone) this.#settle(item, 'yes');
  }

  #settle(item: Item, recorded: Recorded): void {
    this.#pending.get(item)?.(
      this.#inDoubt.delete(item) && recorded === 'no' ? 'unknown' : recorded,
    );
    this.#pending.delete(item);
  }
}

/** An item that has moved has its id in its name. */
function placesById(index: QueueIndex, ids: ReadonlySet<string>): Map<string, Place[]> {
  const places = new Map<string, Place[]>();
  for (const folder of ['entries', 'delayed', 'suspects', 'failed'] as const) {
    const names =
      folder === 'entries'
        ? [...index.waiting.unusual(), ...index.heldBack]
        : index[folder].unusual();
    for (const name of names) {
      const { id } = factsOf(name);
      if (ids.has(id)) places.set(id, [...(places.get(id) ?? []), [folder, name]]);
    }
  }
  return places;
}
