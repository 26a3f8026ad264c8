import { byCodeUnits, FirstItems } from '../../common/first-items.ts';
import { decodeFailed, factsOf, timeOf } from '../../objects/queues/layout.ts';
import { QUEUE_LIMITS } from '../../objects/queues/limits.ts';
import { Refusal } from '../../common/refusal.ts';
import { runPaced, type Steps } from '../reports/pacing.ts';
import type { ZookeeperServer } from '../zookeeper-server.ts';
import { RECIPE_LIMITS } from './limits.ts';
import { failureIn, type FailureRow, QUEUE_PATH, type QueueRow, readQueueRow } from './queues.ts';
import { type Page, shortText, timeIn, type TreeReader } from './tree-reader.ts';

/** Times are in ms since 1970. */
export interface ItemRow {
  readonly path: string;
  readonly id: string;
  readonly key: string | null;
  readonly attempts: number;
  readonly putMs: number;
  /** The start of its JSON. */
  readonly value: string;
  readonly valueBytes: number;
  /** Both are null for a suspect. */
  readonly failure: FailureRow | null;
  readonly expiresMs: number | null;
}

export interface QueueItemsReport {
  readonly atMs: number;
  readonly queue: QueueRow;
  /** The newest of the items that are held back after a crash. */
  readonly suspects: readonly ItemRow[];
  /** Newest first. */
  readonly failed: readonly ItemRow[];
  /** The `after` of the next page of failed items; null on the last one. */
  readonly next: string | null;
}

type Folder = 'failed' | 'suspects';

/** The name of an item that is kept for ever has this time. */
/** An item that is kept until it is removed has an expiry of that long after its failure. */
const NEVER_MS = QUEUE_LIMITS.delayMsMax;

/** The queue at the query's path. The query's text is searched in ids and keys. @throws Refusal */
export function queueItemsReport(
  server: ZookeeperServer,
  reader: TreeReader,
): Promise<QueueItemsReport> {
  const { path, after } = reader.query;
  if (!QUEUE_PATH.test(path) || !reader.mayList(path)) {
    throw new Refusal(404, `there is no queue at ${path}`);
  }
  return runPaced(
    (function* () {
      const { items: failed, next } = yield* newestItems(reader, 'failed', after);
      const { items: suspects } = yield* newestItems(reader, 'suspects', '');
      const atMs = server.options.wallMs();
      return { atMs, queue: yield* readQueueRow(reader, path, atMs), suspects, failed, next };
    })(),
  );
}

/** Selects by name alone, so that only the znodes of one page are read. */
function* newestItems(reader: TreeReader, folder: Folder, after: string): Steps<Page<ItemRow>> {
  const { path, text } = reader.query;
  const newest = new FirstItems<string>(RECIPE_LIMITS.itemsMax, (a, b) => byCodeUnits(b, a));
  yield* reader.visitChildren(`${path}/${folder}`, (name) => {
    if ((after === '' || name < after) && (text === '' || matches(name, text))) newest.add(name);
  });
  const items: ItemRow[] = [];
  for (const name of newest.items) {
    const item = readItem(reader, folder, name);
    if (item !== undefined) items.push(item);
    yield;
  }
  return { items, next: newest.omitted > 0 ? newest.items.at(-1)! : null };
}

function matches(name: string, text: string): boolean {
  const { id, key } = factsOf(name);
  return [id, key].some((field) => field?.toLowerCase().includes(text));
}

function readItem(reader: TreeReader, folder: Folder, name: string): ItemRow | undefined {
  const path = `${reader.query.path}/${folder}/${name}`;
  const znode = reader.znode(path);
  if (znode === undefined) return undefined;
  const bytes = znode.data ?? new Uint8Array();
  const data = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const { failure, value } = folder === 'failed' ? decodeFailed(data) : { value: data };
  const { id, key, attempts = 0, putMs } = factsOf(name);
  const { previewLengthMax } = RECIPE_LIMITS;
  return {
    path,
    id,
    key: shortText(key),
    attempts,
    putMs: timeIn(putMs) ?? znode.ctime,
    value: shortText(value.toString('utf8', 0, 4 * previewLengthMax), previewLengthMax)!,
    valueBytes: value.length,
    failure: failureIn(failure),
    expiresMs: folder === 'failed' && timeOf(name) < NEVER_MS ? timeOf(name) : null,
  };
}
