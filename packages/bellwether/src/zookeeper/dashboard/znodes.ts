import type { Coordinator, ZnodeView } from '@bellwether/coordination';
import { type Acl, ErrorCode, type Identity } from '@bellwether/protocol';
import { Refusal } from '../../common/refusal.ts';
import { serverIdOf } from '../../common/server-id.ts';
import { asClientsSee, type ServingNode } from '../members/configuration-view.ts';
import { DASHBOARD_LIMITS } from '../../node/dashboard/limits.ts';
import { type NamesWanted, nextNames } from './names.ts';

interface Server {
  readonly coordinator: Coordinator;
  readonly replica: ServingNode;
}

export interface ChildRow {
  readonly name: string;
  readonly children: number;
  readonly dataLength: number;
  readonly ephemeral: boolean;
}

export interface ChildrenPage {
  readonly path: string;
  readonly total: number;
  readonly children: readonly ChildRow[];
  readonly more: number;
}

/** The next page of a znode's children, if the user may read it. */
export async function childrenPage(
  coordinator: Coordinator,
  who: readonly Identity[],
  path: string,
  wanted: NamesWanted,
): Promise<ChildrenPage> {
  const parent = found(coordinator.getChildren(path, who, undefined), path);
  const list = parent.listChildren();
  const { names, more } = await nextNames(list, wanted).finally(() => list.release());
  const children = names.flatMap((name) => {
    const below = path === '/' ? `/${name}` : `${path}/${name}`;
    // A child's size is shown only to users that may read it; others see just its name.
    const child = coordinator.exists(below, who, undefined);
    if (child === ErrorCode.noNode) return [];
    if (typeof child === 'number') return [{ ...NOT_SHOWN, name }];
    const { numChildren, dataLength, ephemeralOwner } = child;
    return [{ name, children: numChildren, dataLength, ephemeral: ephemeralOwner !== 0 }];
  });
  return { path, total: list.length, children, more };
}

const NOT_SHOWN = { children: 0, dataLength: 0, ephemeral: false };

export interface ZnodeShown {
  readonly path: string;
  /** Base64, truncated if it is long; null if the znode has no data. */
  readonly data: string | null;
  readonly stat: ZnodeStat;
  /** null for a user that may not read them. */
  readonly acls: readonly Acl[] | null;
  /** The owner of an ephemeral znode. */
  readonly owner: { readonly session: number; readonly node: number | null } | null;
}

interface ZnodeStat {
  readonly czxid: number;
  readonly mzxid: number;
  readonly pzxid: number;
  readonly ctime: number;
  readonly mtime: number;
  readonly version: number;
  readonly cversion: number;
  readonly aversion: number;
  readonly dataLength: number;
  readonly numChildren: number;
}

/** The details of a znode that the user may see. */
export function showZnode(server: Server, who: readonly Identity[], path: string): ZnodeShown {
  const { coordinator } = server;
  const znode = read(server, who, path);
  const { data, ephemeralOwner: session } = znode;
  const owner = coordinator.sessions.get(session)?.owner;
  const acls = coordinator.getAcl(path, who);
  return {
    path,
    data: data && Buffer.from(data.subarray(0, DASHBOARD_LIMITS.dataBytesShown)).toString('base64'),
    stat: statOf(znode),
    acls: typeof acls === 'number' ? null : acls.acls,
    owner: session === 0 ? null : { session, node: owner === undefined ? null : serverIdOf(owner) },
  };
}

function statOf(znode: ZnodeView): ZnodeStat {
  const { czxid, mzxid, pzxid, ctime, mtime, version, cversion, aversion } = znode;
  const { dataLength, numChildren } = znode;
  return {
    czxid,
    mzxid,
    pzxid,
    ctime,
    mtime,
    version,
    cversion,
    aversion,
    dataLength,
    numChildren,
  };
}

/** A copy of all of a znode's data. */
export function dataOf(server: Server, who: readonly Identity[], path: string): Buffer {
  return Buffer.from(read(server, who, path).data ?? []);
}

function read({ coordinator, replica }: Server, who: readonly Identity[], path: string): ZnodeView {
  return asClientsSee(path, found(coordinator.getData(path, who, undefined), path), replica);
}

/** @throws Refusal for an error code */
export function found<T>(answer: T | number, path: string): T {
  if (typeof answer !== 'number') return answer;
  if (answer === ErrorCode.noNode) throw new Refusal(404, `there is no znode ${path}`);
  if (answer === ErrorCode.noAuth) {
    throw new Refusal(403, `you may not read ${path}: log in as a user in its ACL`);
  }
  throw new Refusal(400, `${path} is not a valid znode path`);
}
