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
import { operation, SENT_APART } from './read-operation.ts';

/** Before each name. */
const LENGTH_BYTES = 4;

export const getAllChildrenNumber = operation<{ readonly total: number }>({
  name: 'GETACN',
  mayWatch: 'never',
  run: (coordinator, connection, reader) =>
    coordinator.countBelow(readGetAllChildrenNumberRequest(reader).path, connection.identities),
  write: (output, { total }) => writeGetAllChildrenNumberResponse(output, total),
});

/** The ephemerals of the session that asks. */
export const getEphemerals = operation<readonly string[]>({
  name: 'GETE',
  mayWatch: 'never',
  run: (coordinator, connection, reader, xid) => {
    const { prefixPath } = readGetEphemeralsRequest(reader);
    const paths = coordinator.ephemeralsUnder(connection.sessionId, prefixPath);
    if (!isLong(paths)) return paths;
    const names = new NameList(paths.length, (position) => paths[position]!);
    connection.sendLong(new ListReply({ xid, zxid: lastZxid(coordinator) }, names));
    return SENT_APART;
  },
  write: writeGetEphemeralsResponse,
});

/**
 * Each part is answered by itself; one that fails does not stop the others. One request can ask for
 * the same large znode many thousand times, so an answer that becomes too long is given up.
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
    if (output.length + more > lengthMax) throw new ProtocolError('tooLong', 'too much at once');
  };
  for (const { opCode, path } of operations) {
    checkLength(0);
    if (opCode === OpCode.getData) {
      const znode = coordinator.getData(path, identities, undefined);
      if (typeof znode === 'number') yield { opCode: OpCode.error, error: znode };
      else {
        const seen = asClientsSee(path, znode);
        yield { opCode, data: seen.data, stat: seen };
      }
    } else {
      const znode = coordinator.getChildren(path, identities, undefined);
      if (typeof znode === 'number') {
        yield { opCode: OpCode.error, error: znode };
        continue;
      }
      // Already their lengths are too much.
      checkLength(znode.numChildren * LENGTH_BYTES);
      yield { opCode, children: znode.childNames() };
    }
  }
}

/** Without the hash of a password. A super user has no name of its own, as in ZooKeeper. */
function clientInfoOf({ scheme, id }: Identity): ClientInfo {
  const user = scheme === 'digest' ? id.split(':', 1)[0]! : scheme === 'super' ? '' : id;
  return { authScheme: scheme, user };
}
