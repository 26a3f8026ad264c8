/* Reads that are about more than one znode, or about none. */
import { type Coordinator, lastZxid } from '@bellwether/coordination';
import {
  type ClientInfo,
  type Identity,
  type MultiReadOperation,
  type MultiReadResult,
  OpCode,
  ProtocolError,
  readGetAllChildrenNumberRequest,
  readGetEphemeralsRequest,
  readMultiReadRequest,
  writeGetAllChildrenNumberResponse,
  writeGetEphemeralsResponse,
  writeMultiReadResponse,
  writeWhoAmIResponse,
} from '@bellwether/protocol';
import type { Connection } from '../connections/connection.ts';
import { SERVER_LIMITS } from '../limits.ts';
import { asClientsSee } from '../members/configuration-view.ts';
import { ListReply } from './list-reply.ts';
import { isLong, NameList } from './name-list.ts';
import { operation, SENT_IN_PARTS } from './read-operation.ts';

/** The length prefix of each name. */
const LENGTH_BYTES = 4;

export const getAllChildrenNumber = operation<{ readonly total: number }>({
  name: 'GETACN',
  mayWatch: 'never',
  run: (coordinator, connection, reader) =>
    coordinator.countBelow(readGetAllChildrenNumberRequest(reader).path, connection.identities),
  write: (output, { total }) => writeGetAllChildrenNumberResponse(output, total),
});

/** The ephemerals of the requesting session. */
export const getEphemerals = operation<readonly string[]>({
  name: 'GETE',
  mayWatch: 'never',
  run: (coordinator, connection, reader, xid) => {
    const { prefixPath } = readGetEphemeralsRequest(reader);
    const paths = coordinator.ephemeralsUnder(connection.sessionId, prefixPath);
    if (!isLong(paths)) return paths;
    const names = new NameList(paths.length, (position) => paths[position]!);
    connection.sendLong(new ListReply({ xid, zxid: lastZxid(coordinator) }, names));
    return SENT_IN_PARTS;
  },
  write: writeGetEphemeralsResponse,
});

/**
 * Each operation has its own result, and a failure does not stop the others. One request can name
 * the same large znode thousands of times, so a reply that grows too long is abandoned.
 */
export const multiRead = operation<Iterable<MultiReadResult>>({
  name: 'MLTR',
  mayWatch: 'never',
  run: (coordinator, connection, reader) =>
    resultsOf(coordinator, connection, readMultiReadRequest(reader)),
  write: writeMultiReadResponse,
});

export const whoAmI = operation<readonly ClientInfo[]>({
  name: 'HOMI',
  mayWatch: 'never',
  run: (_, { identities }) => identities.map(clientInfoOf),
  write: writeWhoAmIResponse,
});

function* resultsOf(
  coordinator: Coordinator,
  connection: Connection,
  operations: readonly MultiReadOperation[],
): Iterable<MultiReadResult> {
  const { identities, output } = connection;
  const lengthMax = output.length + SERVER_LIMITS.collectiveBytesMax;
  const checkLength = (more: number): void => {
    if (output.length + more > lengthMax)
      throw new ProtocolError('tooLong', 'the multiRead reply is too long');
  };
  for (const { opCode, path } of operations) {
    checkLength(0);
    if (opCode === OpCode.getData) {
      const znode = coordinator.getData(path, identities, undefined);
      if (typeof znode === 'number') yield { opCode: OpCode.error, error: znode };
      else {
        const seen = asClientsSee(path, znode, connection.node);
        yield { opCode, data: seen.data, stat: seen };
      }
    } else {
      const znode = coordinator.getChildren(path, identities, undefined);
      if (typeof znode === 'number') {
        yield { opCode: OpCode.error, error: znode };
        continue;
      }
      // Fails early if the length prefixes alone exceed the limit.
      checkLength(znode.numChildren * LENGTH_BYTES);
      yield { opCode, children: znode.childNames() };
    }
  }
}

/** Omits the password hash. A super user has an empty name, as in ZooKeeper. */
function clientInfoOf({ scheme, id }: Identity): ClientInfo {
  const user = scheme === 'digest' ? id.split(':', 1)[0]! : scheme === 'super' ? '' : id;
  return { authScheme: scheme, user };
}
