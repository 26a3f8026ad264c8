import { createHash } from 'node:crypto';
import { allZnodes, type Coordinator } from '@bellwether/coordination';
import {
  OpCode,
  readGetAclResponse,
  readGetChildrenResponse,
  readGetDataResponse,
  writeGetAclRequest,
  writeGetChildrenRequest,
  writeGetDataRequest,
  type Acl,
  type Stat,
} from '@bellwether/protocol';
import type { RawClient } from '../interop/raw-client.ts';

/** A znode with all that a client can know of it. */
function lineOf(path: string, stat: Stat, data: Uint8Array | null, acls: readonly Acl[]): string {
  const { czxid, mzxid, pzxid, ctime, mtime, version, cversion, aversion, numChildren } = stat;
  const owner = `${stat.ephemeralOwnerHigh >>> 0}:${stat.ephemeralOwnerLow >>> 0}`;
  const acl = acls.map(({ perms, scheme, id }) => `${perms}:${scheme}:${id}`).join(',');
  const content = data === null ? 'null' : `"${Buffer.from(data).toString('hex')}"`;
  const numbers = [czxid, mzxid, pzxid, ctime, mtime, version, cversion, aversion, numChildren];
  return [path, ...numbers, owner, content, acl].join(' ');
}

/** /zookeeper holds each cluster's own members and system data. */
const isCompared = (path: string): boolean => !path.startsWith('/zookeeper');

/** All znodes as a client of the server sees them, in the order of their paths. */
export async function treeLines(client: RawClient): Promise<readonly string[]> {
  return (await linesFrom(client, '/')).toSorted();
}

async function linesFrom(client: RawClient, path: string): Promise<readonly string[]> {
  const asked = { path, watch: false };
  const [content, acls, children] = await Promise.all([
    client.request('get', OpCode.getData, (writer) => writeGetDataRequest(writer, asked)),
    client.request('getACL', OpCode.getACL, (writer) => writeGetAclRequest(writer, asked)),
    client.request('ls', OpCode.getChildren, (writer) => writeGetChildrenRequest(writer, asked)),
  ]);
  const { stat, data } = readGetDataResponse(content);
  const names = readGetChildrenResponse(children).children;
  const paths = names.map((name) => `${path === '/' ? '' : path}/${name}`).filter(isCompared);
  const below = await Promise.all(paths.map((child) => linesFrom(client, child)));
  return [lineOf(path, stat, data, readGetAclResponse(acls).acls), ...below.flat()];
}

/** The same of a state that no server has yet. */
export function linesOf(state: Coordinator): readonly string[] {
  const lines: string[] = [];
  for (const znode of allZnodes(state)) {
    if (!isCompared(znode.path)) continue;
    const acl = state.getAcl(znode.path, []);
    if (typeof acl === 'number') throw new Error(`${znode.path} can't be read`);
    lines.push(lineOf(znode.path, znode, znode.data, acl.acls));
  }
  return lines.toSorted();
}

export function hashOf(lines: readonly string[]): string {
  return createHash('sha256').update(lines.join('\n')).digest('hex');
}
