import {
  ErrorCode,
  OpCode,
  readMultiReadResponse,
  readMultiResponse,
  writeMultiReadRequest,
  writeMultiRequest,
  type MultiOperation,
  type MultiReadOperation,
  type MultiReadResult,
  type MultiResult,
} from '@bellwether/protocol';
import { ClientError, codeOf } from '../errors.ts';
import type { Operation } from '../session/request.ts';
import { copyData } from './results.ts';
import { operationOf } from './catalogue.ts';

/** A transaction, with its operations and results in protocol form. */
export const multiOperation: Operation<readonly MultiOperation[], readonly MultiResult[]> =
  operationOf('multi', OpCode.multi, 'write', writeMultiRequest, readMultiResponse);

export const multiReadOperation: Operation<
  readonly MultiReadOperation[],
  readonly MultiReadResult[]
> = operationOf('multiRead', OpCode.multiRead, 'read', writeMultiReadRequest, (reader) =>
  readMultiReadResponse(reader).map(ownData),
);

/** Copies the data, because the connection owns the reader's buffer. */
function ownData(result: MultiReadResult): MultiReadResult {
  return result.opCode === OpCode.getData ? { ...result, data: copyData(result.data) } : result;
}

/** A failed transaction. None of its operations was applied. */
export class TransactionError extends ClientError {
  /** Zero-based index of the operation that failed. */
  readonly failedIndex: number;

  constructor(failedIndex: number, number: number, path: string | undefined) {
    const message = `multi: part ${failedIndex} (${path ?? ''}): ${codeOf(number)}`;
    super(codeOf(number), { operation: 'multi', path, number, message });
    this.name = 'TransactionError';
    this.failedIndex = failedIndex;
  }
}

/**
 * Finds the operation that failed a transaction: earlier ones report `ok` and later ones
 * `runtimeInconsistency`. Returns undefined if the transaction succeeded.
 */
export function findFailure(
  results: readonly MultiResult[],
): { readonly index: number; readonly error: number } | undefined {
  const errors = results.map((result) => (result.opCode === OpCode.error ? result.error : 0));
  const own = errors.findIndex(
    (error) => error !== ErrorCode.ok && error !== ErrorCode.runtimeInconsistency,
  );
  const index = own === -1 ? errors.findIndex((error) => error !== ErrorCode.ok) : own;
  return index === -1 ? undefined : { index, error: errors[index]! };
}
