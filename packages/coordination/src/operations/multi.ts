import { ErrorCode, OpCode, type MultiOperation, type MultiResult } from '@bellwether/protocol';
import type { ApplyContext } from '../apply-context.ts';
import type { OutcomeWanted } from '../outcome.ts';
import type { Znode } from '../znode.ts';
import { applyCheck } from './check.ts';
import { applyCreate } from './create.ts';
import { applyDelete } from './delete.ts';
import { applySetData } from './set-data.ts';

/**
 * Applies the operations atomically, each seeing the effects of the earlier ones. If one fails, all
 * are rolled back and no watch fires. A success has results only if they are wanted.
 */
export function applyMulti(
  context: ApplyContext,
  operations: readonly MultiOperation[],
  wanted: OutcomeWanted,
): readonly MultiResult[] {
  context.tree.begin();
  let isDone = false;
  try {
    const results: MultiResult[] = [];
    for (let at = 0; at < operations.length; at++) {
      const operation = operations[at]!;
      const error = applyOperation(context, operation);
      if (error !== ErrorCode.ok) return failedResults(operations.length, at, error);
      if (wanted === 'outcome') results.push(resultOf(operation, context));
    }
    context.tree.commit();
    isDone = true;
    return results;
  } finally {
    if (!isDone) {
      context.tree.rollback();
      context.events.clear();
    }
  }
}

function applyOperation(context: ApplyContext, operation: MultiOperation): ErrorCode {
  switch (operation.opCode) {
    case OpCode.create:
    case OpCode.create2:
    case OpCode.createContainer:
      return applyCreate(context, operation.opCode, operation.request);
    case OpCode.createTTL:
      return applyCreate(context, operation.opCode, operation.request, operation.request.ttlMs);
    case OpCode.delete:
      return applyDelete(context, operation.request);
    case OpCode.setData:
      return applySetData(context, operation.request);
    case OpCode.check:
      return applyCheck(context, operation.request);
    default:
      return operation satisfies never;
  }
}

function resultOf(operation: MultiOperation, context: ApplyContext): MultiResult {
  const { opCode } = operation;
  switch (opCode) {
    case OpCode.create:
      return { opCode, path: context.result!.path };
    case OpCode.create2:
    case OpCode.createContainer:
    case OpCode.createTTL:
      return created(context.result!);
    case OpCode.setData:
      return { opCode, stat: context.result!.copyStat() };
    case OpCode.delete:
    case OpCode.check:
      return { opCode };
    default:
      return opCode satisfies never;
  }
}

/** The result of every create operation except plain create. */
function created(znode: Znode): MultiResult {
  return { opCode: OpCode.create2, path: znode.path, stat: znode.copyStat() };
}

/** As in ZooKeeper: ok before the failed operation, and runtimeInconsistency after it. */
export function failedResults(count: number, failedAt: number, error: ErrorCode): MultiResult[] {
  return Array.from({ length: count }, (_, i) => ({
    opCode: OpCode.error,
    error: i < failedAt ? ErrorCode.ok : i === failedAt ? error : ErrorCode.runtimeInconsistency,
  }));
}
