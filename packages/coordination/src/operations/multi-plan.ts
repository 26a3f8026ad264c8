import {
  CreateMode,
  isCreateMode,
  isWithTtl,
  NULL_ACL,
  OpCode,
  ProtocolError,
  type MultiOperation,
} from '@bellwether/protocol';

/**
 * Normalizes the operations of a multi, in which the mode overrides the op code (Op.create):
 * container mode always creates a container, and createTTL without a TTL mode is a plain create. An
 * invalid mode, a TTL mode without a TTL, or a null ACL list makes the whole request malformed.
 */
export function plannedMulti(operations: readonly MultiOperation[]): readonly MultiOperation[] {
  return operations.some(isCreation) ? operations.map(planned) : operations;
}

function isCreation({ opCode }: MultiOperation): boolean {
  return opCode !== OpCode.delete && opCode !== OpCode.setData && opCode !== OpCode.check;
}

function planned(operation: MultiOperation): MultiOperation {
  switch (operation.opCode) {
    case OpCode.create:
    case OpCode.create2:
    case OpCode.createContainer: {
      const { flags, acls } = operation.request;
      if (!isCreateMode(flags) || isWithTtl(flags) || acls === NULL_ACL) {
        throw new ProtocolError('badOperation', `invalid create (mode ${flags}) in a multi`);
      }
      if (flags !== CreateMode.container) return operation;
      return { opCode: OpCode.createContainer, request: operation.request };
    }
    case OpCode.createTTL: {
      const { request } = operation;
      if (isCreateMode(request.flags) && isWithTtl(request.flags)) return operation;
      if (request.flags === CreateMode.container)
        return { opCode: OpCode.createContainer, request };
      return { opCode: OpCode.create, request };
    }
    default:
      return operation;
  }
}
