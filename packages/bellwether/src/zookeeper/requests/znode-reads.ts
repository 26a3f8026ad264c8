/* Reads of one znode. */
import { type AclView, type Coordinator, lastZxid, type ZnodeView } from '@bellwether/coordination';
import {
  type ErrorCode,
  type JuteReader,
  type JuteWriter,
  writeExistsResponse,
  writeGetAclResponse,
  writeGetChildrenResponse,
  writeGetDataResponse,
  writeStat,
} from '@bellwether/protocol';
import type { Connection } from '../connections/connection.ts';
import { SERVER_LIMITS } from '../limits.ts';
import { asClientsSee } from '../members/configuration-view.ts';
import { ListReply } from './list-reply.ts';
import { isLong, namesOfChildren } from './name-list.ts';
import { operation, SENT_IN_PARTS } from './read-operation.ts';

export const getData = operation<ZnodeView>({
  name: 'GETD',
  mayWatch: 'ifAsked',
  run: (coordinator, connection, reader) => {
    const path = reader.readPresentString();
    const watcher = reader.readBool() ? connection : undefined;
    const znode = coordinator.getData(path, connection.identities, watcher);
    return typeof znode === 'number' ? znode : asClientsSee(path, znode, connection.node);
  },
  write: (output, znode) => writeGetDataResponse(output, znode.data, znode),
});

export const exists = operation<ZnodeView>({
  name: 'EXIS',
  mayWatch: 'ifAsked',
  run: (coordinator, connection, reader) => {
    const path = reader.readPresentString();
    const watcher = reader.readBool() ? connection : undefined;
    const znode = coordinator.exists(path, connection.identities, watcher);
    return typeof znode === 'number' ? znode : asClientsSee(path, znode, connection.node);
  },
  write: writeExistsResponse,
});

export const getAcl = operation<AclView>({
  name: 'GETA',
  mayWatch: 'never',
  run: (coordinator, connection, reader) =>
    coordinator.getAcl(reader.readPresentString(), connection.identities),
  write: (output, { acls, znode }) => writeGetAclResponse(output, acls, znode),
});

interface Children {
  /** The names, or the whole vector already encoded. */
  readonly names: readonly string[] | Uint8Array;
  readonly znode: ZnodeView;
}

export const getChildren = operation<Children>({
  name: 'GETC',
  mayWatch: 'ifAsked',
  run: (coordinator, connection, reader, xid) =>
    findChildren(coordinator, connection, reader, xid, () => undefined),
  write: writeNames,
});

export const getChildren2 = operation<Children>({
  name: 'GETC',
  mayWatch: 'ifAsked',
  run: (coordinator, connection, reader, xid) =>
    findChildren(coordinator, connection, reader, xid, writeStat),
  write: (output, children) => {
    writeNames(output, children);
    writeStat(output, children.znode);
  },
});

function writeNames(output: JuteWriter, { names }: Children): void {
  if (names instanceof Uint8Array) output.writeRaw(names);
  else writeGetChildrenResponse(output, names, names.length);
}

/** @param writeTail writes the part after the names, if the reply is sent in parts */
function findChildren(
  coordinator: Coordinator,
  connection: Connection,
  reader: JuteReader,
  xid: number,
  writeTail: (tail: JuteWriter, znode: ZnodeView) => void,
): Children | ErrorCode | typeof SENT_IN_PARTS {
  const path = reader.readPresentString();
  const watcher = reader.readBool() ? connection : undefined;
  const znode = coordinator.getChildren(path, connection.identities, watcher);
  if (typeof znode === 'number') return znode;
  if (znode.numChildren <= SERVER_LIMITS.namesAtOnceMax) {
    const names = znode.encodedChildNames() ?? znode.childNames();
    if (names instanceof Uint8Array || !isLong(names)) return { names, znode };
  }
  const header = { xid, zxid: lastZxid(coordinator) };
  const all = namesOfChildren(znode);
  connection.sendLong(new ListReply(header, all, (tail) => writeTail(tail, znode)));
  return SENT_IN_PARTS;
}
