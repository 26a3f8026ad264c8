/* How much memory the state takes, and how much a request would add. */
import {
  type Acl,
  CreateMode,
  type CreateRequest,
  isCreateMode,
  isEphemeral,
  isSequential,
  JuteReader,
  OpCode,
  ProtocolError,
  readCreateRequest,
  readMultiRequest,
  readSetAclRequest,
  readSetDataRequest,
  type SetDataRequest,
} from '@bellwether/protocol';
import { resolveAcls } from './acl-rules.ts';
import { sessionOfRequest } from './command.ts';
import type { Coordinator } from './coordinator.ts';
import { SLAB_DATA_BYTES_MAX } from './limits.ts';
import { aclListCost, COST, stringCost } from './memory-costs.ts';
import { RequestIdentities } from './request-identities.ts';
import type { Tree } from './tree.ts';

/** The most that one operation adds to the tree as it is now. */
export interface Growth {
  readonly path: string;
  /** Infinity for ACLs that expand beyond `EXPANDED_ACL_BYTES_MAX`. */
  readonly bytes: number;
  /** The kind of znode that it creates, or `change` for an existing one. */
  readonly kind: 'persistent' | 'container' | 'ephemeral' | 'change';
}

/** Each `auth` entry becomes one entry per identity, so a small request could ask for gigabytes. */
const EXPANDED_ACL_BYTES_MAX = 4 * 2 ** 20;
const NO_GROWTH: Growth = { path: '', bytes: 0, kind: 'change' };
/** After a request command's type, session id and owner. */
const OP_CODE_OFFSET = 1 + 8 + 4;

/** The estimated memory of the tree, in O(1). */
export const treeBytes = (coordinator: Coordinator): number =>
  coordinator['tree'].znodes.offHeapBytes + treeHeapBytes(coordinator);

/** The part of `treeBytes` that is on the JavaScript heap. */
export const treeHeapBytes = (coordinator: Coordinator): number => coordinator['tree'].heapBytes;

/** The same for the tree of a restore in progress. */
export const stagedHeapBytes = (coordinator: Coordinator): number =>
  coordinator['replacement'].heapBytes;

/** Estimates the memory of a znode and its descendants, from at most `visitsMax` of them. */
export function subtreeSize(
  coordinator: Coordinator,
  path: string,
  visitsMax: number,
): { readonly bytes: number; readonly visits: number } {
  const tree = coordinator['tree'];
  let [bytes, visits, known] = [0, 0, 1];
  for (const { dataLength, numChildren } of tree.znodes.subtree(tree.get(path))) {
    bytes += COST.row + path.length + dataCost(dataLength);
    known += numChildren;
    if (++visits === visitsMax) break;
  }
  return { bytes: (bytes * known) / Math.max(1, visits), visits };
}

export const sessionBytes = ({ sessions }: Coordinator): number => sessions.size * COST.session;

/** Bounds the growth without parsing. `authenticatedBytes` is the size of what `auth` stands for. */
export function growthBound(opCode: number, bodyBytes: number, authenticatedBytes: number): number {
  if (opCode === OpCode.delete || opCode === OpCode.check) return 0;
  if (opCode === OpCode.setData) return bodyBytes + COST.array;
  return bodyBytes * (24 + authenticatedBytes);
}

/**
 * Returns the growth by each operation of a command; nothing unless it is a well-formed request.
 * Freed memory is not subtracted, because a request in flight may free the same.
 */
export function growthOf(coordinator: Coordinator, command: Uint8Array): readonly Growth[] {
  if (sessionOfRequest(command) === 0) return [];
  try {
    const reader = new JuteReader(command, Math.min(OP_CODE_OFFSET, command.length));
    const opCode = reader.readInt();
    const who = new RequestIdentities();
    who.take(reader, command);
    return ofRequest({ tree: coordinator['tree'], who }, opCode, reader);
  } catch (error) {
    if (error instanceof ProtocolError) return [];
    throw error;
  }
}

interface Context {
  readonly tree: Tree;
  readonly who: RequestIdentities;
}

function ofRequest(context: Context, opCode: number, reader: JuteReader): readonly Growth[] {
  switch (opCode) {
    case OpCode.create:
    case OpCode.create2:
    case OpCode.createContainer:
    case OpCode.createTTL:
      return [ofCreate(context, readCreateRequest(reader))];
    case OpCode.setData:
      return [ofSetData(context, readSetDataRequest(reader))];
    case OpCode.setACL: {
      const { path, acls } = readSetAclRequest(reader);
      return [{ path, bytes: ofAcls(context, acls), kind: 'change' }];
    }
    case OpCode.multi:
      return readMultiRequest(reader).map(({ request }) => {
        if ('acls' in request) return ofCreate(context, request);
        return 'data' in request ? ofSetData(context, request) : NO_GROWTH;
      });
    default:
      return [];
  }
}

/** The create of an existing znode counts as a change: a delete may be in flight. */
function ofCreate(context: Context, { path, data, acls, flags }: CreateRequest): Growth {
  if (!isCreateMode(flags)) return NO_GROWTH;
  const existing = isSequential(flags) ? undefined : context.tree.get(path);
  const rest =
    existing === undefined
      ? COST.row + COST.indexCell + COST.setEntry + stringCost(path)
      : -dataCost(existing.dataLength);
  const bytes = Math.max(0, dataCost(data?.length) + rest) + ofAcls(context, acls);
  if (isEphemeral(flags)) return { path, bytes, kind: 'ephemeral' };
  return { path, bytes, kind: flags === CreateMode.container ? 'container' : 'persistent' };
}

function ofSetData({ tree }: Context, { path, data }: SetDataRequest): Growth {
  const bytes = Math.max(0, dataCost(data?.length) - dataCost(tree.get(path)?.dataLength));
  return { path, bytes, kind: 'change' };
}

function ofAcls({ tree, who }: Context, acls: readonly Acl[]): number {
  const expansions = acls.filter(({ scheme }) => scheme === 'auth').length;
  if (expansions > 0 && expansions * aclListCost(who.list) > EXPANDED_ACL_BYTES_MAX)
    return Infinity;
  const resolved = resolveAcls(acls, who);
  return typeof resolved === 'number' || tree.acls.has(resolved) ? 0 : aclListCost(resolved);
}

const dataCost = (length = 0): number => length + (length > SLAB_DATA_BYTES_MAX ? COST.array : 0);
