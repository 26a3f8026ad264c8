/* A running group's state is a stream whose first chunk is its `PartHead` as JSON. */
import type { NodeId } from '@bellwether/raft';
import { livesOn, type GroupRecord } from '../groups/service/catalogue.ts';
import { parseJson, writeJson } from '../membership/json.ts';
import type { NodeStatus } from '../service.ts';
import type { Part, PartHead } from './image.ts';

export const encodePartHead = (head: PartHead & Pick<Part, 'bytes'>): Uint8Array => writeJson(head);

/** The nodes to ask for a group: this one if it has the group, then its connected peers that do. */
export function nodesToAsk(group: GroupRecord, { raft, peers }: NodeStatus): readonly NodeId[] {
  const connected = peers.filter((peer) => peer.connected).map(({ nodeId }) => nodeId);
  return [raft.id, ...connected].filter((id) => livesOn(group, id));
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
    const stream = source.read(node);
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
