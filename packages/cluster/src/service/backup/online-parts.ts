/* A running group's state is a stream whose first chunk is its `PartHead` as JSON. */
import type { NodeId } from '@bellwether/raft';
import { withTimeout } from '../call-timeout.ts';
import { livesOn, type GroupRecord } from '../groups/catalogue.ts';
import { parseJson, writeJson } from '../../shared/membership/json.ts';
import type { NodeStatus } from '../../shared/service.ts';
import type { MissingGroup, Part, PartHead } from './image.ts';
import { ARCHIVE_LIMITS } from './limits.ts';

export const encodePartHead = (head: PartHead & Pick<Part, 'bytes'>): Uint8Array => writeJson(head);

/** The nodes to ask for a group: this one if it has the group, then its connected peers that do. */
export function nodesToAsk(group: GroupRecord, { raft, peers }: NodeStatus): readonly NodeId[] {
  const connected = peers.filter((peer) => peer.connected).map(({ nodeId }) => nodeId);
  return [raft.id, ...connected].filter((id) => livesOn(group, id));
}

/** A group that can be backed up, with the nodes to read it from, the best first. */
export interface ReadableGroup {
  readonly group: GroupRecord;
  readonly nodes: readonly NodeId[];
}

/** Resolves if the node has the group, and a leader confirms that it is up to date. */
type Probe = (group: GroupRecord, node: NodeId) => Promise<unknown>;

/** Finds the groups that can be backed up. All are asked at once, so they share one deadline. */
export async function surveyGroups(
  groups: readonly GroupRecord[],
  status: NodeStatus,
  probe: Probe,
): Promise<{ readable: readonly ReadableGroup[]; missing: readonly MissingGroup[] }> {
  const found = await Promise.all(groups.map((it) => survey(it, nodesToAsk(it, status), probe)));
  return {
    readable: found.filter((it) => 'nodes' in it),
    missing: found.filter((it) => 'reason' in it),
  };
}

async function survey(
  group: GroupRecord,
  nodes: readonly NodeId[],
  probe: Probe,
): Promise<ReadableGroup | MissingGroup> {
  const { name } = group;
  const [first, ...others] = nodes;
  if (first === undefined) return { name, reason: 'none of its nodes is connected' };
  const ask = (node: NodeId): Promise<NodeId> =>
    within('waiting for a leader', ARCHIVE_LIMITS.surveyMsMax, probe(group, node)).then(() => node);
  const asked = ask(first);
  try {
    const best = await within('the first node', ARCHIVE_LIMITS.firstNodeMsMax, asked).catch(() =>
      Promise.any([asked, ...others.map(ask)]),
    );
    return { group, nodes: [best, ...nodes.filter((node) => node !== best)] };
  } catch (error) {
    const reasons = ((error as AggregateError).errors as Error[]).map(({ message }) => message);
    const remedy = `open it on a majority of its replicas, or discard it with app.removeGroup('${name}')`;
    return { name, reason: [...new Set(reasons), ...(group.kind ? [remedy] : [])].join('; ') };
  }
}

/** Waits for a peer's answer to a probe. An older release answers with the group's state. */
export async function firstReply(stream: AsyncGenerator<Uint8Array>): Promise<void> {
  await stream.next();
  await stream.return(undefined);
}

/** The source of one group's state. */
export interface PartSource {
  readonly group: string | null;
  readonly nodes: readonly NodeId[];
  readonly read: (node: NodeId) => AsyncGenerator<Uint8Array>;
  /** True if another node may succeed after this error. */
  readonly isLocalTo: (error: Error) => boolean;
  /** Builds the error to throw. `failures` is empty if no node could be asked. */
  readonly explain: (failures: readonly NodeFailure[]) => Error;
}

export interface NodeFailure {
  readonly node: NodeId;
  readonly error: Error;
}

/** Yields the group's part, from the first node that starts sending it. */
export async function* readPart(source: PartSource): AsyncGenerator<Part> {
  const failures: NodeFailure[] = [];
  for (const node of source.nodes) {
    const stream = withDeadlines(source.read(node));
    const head = await stream.next().then(
      ({ value }) => parseJson(value as Uint8Array) as PartHead,
      (error: Error) => void failures.push({ node, error }),
    );
    if (head === undefined && source.isLocalTo((failures.at(-1) as NodeFailure).error)) continue;
    if (head === undefined) break;
    const chunks = async function* (): AsyncGenerator<Uint8Array> {
      try {
        yield* stream;
      } catch (error) {
        throw source.explain([{ node, error: error as Error }]);
      }
    };
    try {
      return yield { ...head, group: source.group, chunks: chunks() };
    } finally {
      await stream.return(undefined);
    }
  }
  throw source.explain(failures);
}

async function* withDeadlines(stream: AsyncGenerator<Uint8Array>): AsyncGenerator<Uint8Array> {
  const { chunkMsMax, silenceMsMax } = ARCHIVE_LIMITS;
  try {
    for (;;) {
      const next = await within('reading its state', chunkMsMax, stream.next());
      if (next.done === true) return;
      yield next.value;
    }
  } finally {
    // A stalled stream closes only after its pending chunk.
    await within('closing', silenceMsMax, stream.return(undefined)).catch(() => undefined);
  }
}

function within<T>(what: string, timeoutMs: number, work: Promise<T>): Promise<T> {
  return withTimeout<T>({ what, afterwards: 'nothingHappens', timeoutMs }, {}, (waiter) => {
    work.then(
      (value) => waiter.resolve(value),
      (error: Error) => waiter.reject(error),
    );
    return () => undefined;
  });
}
