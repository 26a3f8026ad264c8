/* What consumers do for the whole queue. Each change is safe if several make it at once. */
import { realTime } from '@bellwether/basics';
import { type DataAndStat, isClientError } from '@bellwether/client';
import { decodeName, decodeRecord } from '../app-znodes.ts';
import type { LiveItem, Replacement } from './key-lines.ts';
import { entryName, factsOf, keyOfDone, timedName, timeOf } from './layout.ts';
import { QUEUE_LIMITS } from './limits.ts';
import { type Change, isConflict, type Step } from './queue-store.ts';
import { append, discard, forgetKey, keyPath, unlessTaken } from './steps.ts';
import type { RunRecord } from './claims.ts';
import { failureByDeath } from './deaths.ts';
import { type Fate, fateOf, itemOf, retireKey } from './fates.ts';
import { TAKE_POLICY } from './options.ts';
import type { QueueIndex } from './queue-index.ts';
import type { QueueScope } from './scope.ts';
import type { Tally } from './tally.ts';

const { batchItemsMax, movesAtOnceMax } = QUEUE_LIMITS;

export interface Duty {
  /** The first names that need attention. */
  due(index: QueueIndex): readonly string[];
  /** Returns whether each change took effect. */
  perform(names: readonly string[]): Promise<readonly boolean[]>;
}

/** Appends the delayed items that are due. */
export function promotion({ context, store }: QueueScope): Duty {
  return {
    due: ({ delayed }) => delayed.due(movesAtOnceMax, context.wallMs(), realTime.nowMs()),
    async perform(names) {
      const znodes = await store.read(names.map((name) => `delayed/${name}`));
      const changes = znodes.flatMap((znode, at): Change[] => {
        if (znode === undefined) return [];
        const { name, facts, data } = itemOf(names[at]!, znode);
        const entry = append({ ...facts, waitMs: undefined }, data);
        return [{ steps: [entry, { op: 'delete', path: `delayed/${name}` }] }];
      });
      return store.applyOrThrow(changes);
    },
  };
}

/**
 * Deletes the items that a later one replaces. That one then begins its delay, or gets the place of
 * the first, so that a key which is put again and again does not wait for ever.
 */
export function replacement(scope: QueueScope): Duty {
  const { store } = scope;
  let due: Replacement[] = [];
  const dropping = ({ folder, name }: LiveItem, before: readonly Step[]): Step[] => {
    const end: Step = { op: 'delete', path: `${folder}/${name}` };
    const steps = [...before, ...retireKey(scope, factsOf(name)), end];
    return folder === 'entries' ? unlessTaken(name, steps) : steps;
  };
  const moving = ({ latest, earlier: [first] }: Replacement, znode: DataAndStat): Change => {
    const { name, facts, data } = itemOf(latest.name, znode);
    const path = latest.awaitsDelay
      ? `delayed/${timedName(facts.putMs + facts.waitMs!, facts)}`
      : `entries/${entryName(facts, Math.min(first!.sequence, latest.sequence))}`;
    const move = unlessTaken(name, [
      { op: 'create', path, data },
      { op: 'delete', path: `entries/${name}` },
    ]);
    return { steps: first === undefined ? move : dropping(first, move) };
  };
  return {
    due({ keys }) {
      due = [];
      for (const it of keys.replacements.values()) if (due.push(it) === movesAtOnceMax) break;
      return due.map(({ latest, earlier }) => `${latest.name} ${earlier.length}`);
    },
    async perform() {
      const drops = due.flatMap(({ latest, earlier }) => {
        const check: Step = { op: 'check', path: `entries/${latest.name}` };
        return earlier.slice(1, batchItemsMax).map((it) => ({ steps: dropping(it, [check]) }));
      });
      const moves = due.filter(({ earlier }) => earlier.length <= 1);
      const znodes = await store.read(moves.map(({ latest }) => `entries/${latest.name}`));
      const changes = znodes.flatMap((znode, at) => (znode ? [moving(moves[at]!, znode)] : []));
      return store.applyOrThrow([...drops, ...changes]);
    },
  };
}

/** Judges each run whose session has ended. */
export function recovery(scope: QueueScope, tally: Tally): Duty {
  const { store } = scope;
  return {
    due: ({ crashed }) => [...crashed].slice(0, movesAtOnceMax),
    async perform(names) {
      const znodes = await store.read(names.flatMap((name) => [`runs/${name}`, `entries/${name}`]));
      const records = names.map((_, at) => decodeRecord<RunRecord>(znodes[2 * at]?.data) ?? {});
      const notes = await Promise.all(
        records.map(async ({ id }) =>
          id ? scope.context.crashGate.noteFrom(store.client, id) : undefined,
        ),
      );
      const changes = names.flatMap((name, at): (Change & { fate?: Fate })[] => {
        const [run, entry] = znodes.slice(2 * at);
        if (run === undefined) return [];
        const end: Step = { op: 'delete', path: `runs/${name}` };
        if (entry === undefined) return [{ steps: unlessTaken(name, [end]) }];
        const [item, { replica = '', attempts }] = [itemOf(name, entry), records[at]!];
        const dead = { replica, startedMs: run.stat.ctime, note: notes[at] };
        const fate = fateOf(scope, item, failureByDeath(scope, item, dead), {
          ...TAKE_POLICY,
          attempts,
        });
        const steps: Step[] = [end, fate.step, { op: 'delete', path: `entries/${name}` }];
        return [{ steps: unlessTaken(name, steps), fate }];
      });
      const results = await store.applyOrThrow(changes);
      for (const [at, { fate }] of changes.entries()) {
        if (fate === undefined || !results[at]) continue;
        tally.onFailed(fate);
        tally.report(fate);
      }
      return results;
    },
  };
}

/** Deletes the failed items whose retention has ended, if the program has set one. */
export function failedExpiry(scope: QueueScope, tally: Tally): Duty {
  const { context, store, settings, source } = scope;
  return {
    due: ({ failed }) =>
      settings.keepFailedMs < QUEUE_LIMITS.delayMsMax
        ? failed.first(batchItemsMax, context.wallMs())
        : [],
    async perform(names) {
      const results = await store.applyOrThrow(
        names.map((it) => ({ steps: discard('failed', it) })),
      );
      const ids = names.filter((_, at) => results[at]).map((name) => factsOf(name).id);
      if (ids.length === 0) return results;
      tally.onExpired(ids.length);
      context.warn?.(`${source}: deleted failed items after keepFailedMs: ${ids.join(', ')}`);
      return results;
    },
  };
}

/** Forgets the keys of done items that are too old or too many. */
export function keyExpiry({ context, store, settings, source }: QueueScope): Duty {
  let hasWarned = false;
  return {
    due({ done }) {
      const surplus = Math.min(done.size - settings.keysMax, batchItemsMax);
      const expired = done.first(batchItemsMax, context.wallMs());
      const earlyMs = settings.keepKeysMs - QUEUE_LIMITS.keyKeptMsMin;
      return expired.length > 0 ? expired : done.first(surplus, context.wallMs() + earlyMs);
    },
    perform(names) {
      if (!hasWarned && timeOf(names.at(-1)!) > context.wallMs()) {
        hasWarned = true;
        context.warn?.(
          `${source} has over ${settings.keysMax} keys of done items, and forgets the oldest ` +
            'early: raise keysMax, or lower keepKeysMs',
        );
      }
      const forget = (name: string): Change => ({
        steps: [...forgetKey(keyOfDone(name)), { op: 'delete', path: `done/${name}` }],
      });
      return store.applyOrThrow(names.map(forget));
    },
  };
}

/** Starts the retention of keys whose items another program has completed or deleted. */
export async function retireOrphanedKeys(
  scope: QueueScope,
  currentIndex: () => QueueIndex | undefined,
): Promise<void> {
  const { store } = scope;
  const keyed = ({ waiting, heldBack, started, delayed, suspects, failed }: QueueIndex): string[] =>
    [waiting, delayed, suspects, failed]
      .flatMap((names) => names.unusual())
      .concat([...heldBack, ...started])
      .filter((name) => /^entry-\d+-k|\.k/.test(name));
  const count = await store.count(['keys']);
  const index = currentIndex();
  if (index === undefined || count <= index.done.size) return;
  if (count <= index.done.size + keyed(index).length) return;
  const known = (): Set<string | undefined> =>
    new Set([...keyed(index).map((it) => factsOf(it).key), ...index.done.unusual().map(keyOfDone)]);
  const keys = (await store.list('keys')).map(decodeName);
  if (currentIndex() !== index) return;
  const inUse = known();
  const retire = (key: string): Change => ({
    steps: [{ op: 'check', path: keyPath(key) }, ...retireKey(scope, { key })],
  });
  await store.applyOrThrow(keys.filter((key) => !inUse.has(key)).map(retire));
}

/** Replaces the folder of an empty queue before its sequence numbers run out. */
export async function renewSequence({ store }: QueueScope): Promise<void> {
  const { acls } = await store.client.getAcl(store.pathOf('entries'));
  const outcome = await store.commit([
    { op: 'delete', path: 'entries' },
    { op: 'create', path: 'entries', options: { acls } },
  ]);
  if (outcome && !isConflict(outcome) && !isClientError(outcome, 'notEmpty')) throw outcome;
}
