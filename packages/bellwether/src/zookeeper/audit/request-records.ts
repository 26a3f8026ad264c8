import { bodyOfRequest, type Outcome } from '@bellwether/coordination';
import {
  type Acl,
  CreateMode,
  ErrorCode,
  type MultiOperation,
  type MultiResult,
  OpCode,
  Permission,
  ProtocolError,
  readCreateRequest,
  readCreateTtlRequest,
  readDeleteRequest,
  readMultiRequest,
  readSetAclRequest,
  readSetDataRequest,
} from '@bellwether/protocol';
import type { AuditRecord } from './audit-record.ts';

/** The fields of a record that describe the request; the others describe its client. */
export type RequestRecord = Pick<
  AuditRecord,
  'operation' | 'znode' | 'znodeType' | 'acl' | 'result'
>;

const ZNODE_TYPES: Readonly<Record<number, string>> = {
  [CreateMode.persistent]: 'persistent',
  [CreateMode.ephemeral]: 'ephemeral',
  [CreateMode.persistentSequential]: 'persistent_sequential',
  [CreateMode.ephemeralSequential]: 'ephemeral_sequential',
  [CreateMode.container]: 'container',
  [CreateMode.persistentWithTtl]: 'persistent_with_ttl',
  [CreateMode.persistentSequentialWithTtl]: 'persistent_sequential_with_ttl',
};

/**
 * The audit records of a write, from its log entry. A single write has one. A successful
 * transaction has one per change, and a failed transaction has one without a path.
 */
export function recordsOfRequest(
  command: Uint8Array,
  opCode: number,
  outcome: Outcome,
): readonly RequestRecord[] {
  // Sessions are audited separately.
  if (opCode === OpCode.closeSession) return [];
  try {
    if (opCode === OpCode.multi) return recordsOfMulti(command, outcome);
    const path = outcome.kind === 'created' ? outcome.path : undefined;
    const change = changeIn(opCode, command);
    if (change === undefined) return [];
    const result = outcome.code === ErrorCode.ok ? 'success' : 'failure';
    return [{ ...change, znode: path ?? change.znode, result }];
  } catch (error) {
    // The request was rejected as malformed, so its path is unknown.
    if (error instanceof ProtocolError) return [{ operation: 'malformed', result: 'failure' }];
    throw error;
  }
}

type Change = Omit<RequestRecord, 'result'>;

function changeIn(opCode: number, command: Uint8Array): Change | undefined {
  const body = bodyOfRequest(command);
  switch (opCode) {
    case OpCode.create:
    case OpCode.create2:
    case OpCode.createContainer: {
      const { path, flags } = readCreateRequest(body);
      return creation(path, opCode === OpCode.createContainer ? CreateMode.container : flags);
    }
    case OpCode.createTTL: {
      const { path, flags } = readCreateTtlRequest(body);
      return creation(path, flags);
    }
    case OpCode.delete:
      return { operation: 'delete', znode: readDeleteRequest(body).path };
    case OpCode.setData:
      return { operation: 'setData', znode: readSetDataRequest(body).path };
    case OpCode.setACL: {
      const { path, acls } = readSetAclRequest(body);
      return { operation: 'setAcl', znode: path, acl: aclText(acls) };
    }
    default:
      return undefined;
  }
}

function creation(znode: string, flags: number): Change {
  return { operation: 'create', znode, znodeType: ZNODE_TYPES[flags] };
}

function recordsOfMulti(command: Uint8Array, outcome: Outcome): readonly RequestRecord[] {
  const results = outcome.kind === 'multi' ? outcome.results : [];
  if (outcome.kind !== 'multi' || results[0]?.opCode === OpCode.error) {
    return [{ operation: 'multiOperation', result: 'failure' }];
  }
  const operations = readMultiRequest(bodyOfRequest(command));
  return operations.flatMap((operation, i) => {
    const change = changeOf(operation, results[i]);
    return change === undefined ? [] : [{ ...change, result: 'success' as const }];
  });
}

function changeOf(operation: MultiOperation, result: MultiResult | undefined): Change | undefined {
  const { opCode, request } = operation;
  switch (opCode) {
    case OpCode.create:
    case OpCode.create2:
    case OpCode.createContainer:
    case OpCode.createTTL: {
      const path = result !== undefined && 'path' in result ? result.path : request.path;
      const isContainer = opCode === OpCode.createContainer;
      return creation(path, isContainer ? CreateMode.container : request.flags);
    }
    case OpCode.delete:
      return { operation: 'delete', znode: request.path };
    case OpCode.setData:
      return { operation: 'setData', znode: request.path };
    case OpCode.check:
      return undefined;
    default:
      return operation satisfies never;
  }
}

const LETTERS = [
  [Permission.create, 'c'],
  [Permission.delete, 'd'],
  [Permission.read, 'r'],
  [Permission.write, 'w'],
  [Permission.admin, 'a'],
] as const;

/** `scheme:id:cdrwa` for each ACL, without separators, as ZooKeeper writes them. */
function aclText(acls: readonly Acl[]): string {
  const lettersOf = (perms: number): string =>
    LETTERS.map(([bit, letter]) => ((perms & bit) === 0 ? '' : letter)).join('');
  return acls.map(({ scheme, id, perms }) => `${scheme}:${id}:${lettersOf(perms)}`).join('');
}
