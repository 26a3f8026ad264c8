import type { Members } from '@bellwether/cluster';
import type { ZnodeView } from '@bellwether/coordination';
import { nodeIdOf } from '../../common/server-id.ts';
import { memberConfigOf, serverLine } from '../../node/members/member-note.ts';

const CONFIG_PATH = '/zookeeper/config';
const SERVER_0_IN_TREE = `server.${nodeIdOf(0)}=`;
const encoder = new TextEncoder();

/**
 * A znode as clients read it. Only /zookeeper/config of a cluster with a server 0 differs: the tree
 * stores that server under its node id, in all releases.
 */
export function asClientsSee(path: string, znode: ZnodeView): ZnodeView {
  return path === CONFIG_PATH ? withServer0(znode) : znode;
}

/** /zookeeper/config for a membership that the other nodes have applied and this node has not. */
export function configurationAfter(before: ZnodeView, members: Members): ZnodeView {
  const { version: mzxid, timeMs: mtime } = members;
  const data = configurationOf(members) ?? null;
  return changed(before, { data, dataLength: data?.length ?? 0, mzxid, mtime });
}

function withServer0(znode: ZnodeView): ZnodeView {
  const lines = new TextDecoder().decode(znode.data ?? undefined).split('\n');
  const line = lines.find((one) => one.startsWith(SERVER_0_IN_TREE));
  if (line === undefined) return znode;
  const others = lines.filter((one) => one !== line);
  const first = `server.0=${line.slice(SERVER_0_IN_TREE.length)}`;
  const data = encoder.encode([first, ...others].join('\n'));
  return changed(znode, { data, dataLength: data.length });
}

/** A view of the znode with these fields replaced. */
function changed(znode: ZnodeView, values: Partial<ZnodeView>): ZnodeView {
  const entries = Object.entries(values).map(([name, value]) => [name, { value }] as const);
  return Object.create(znode, Object.fromEntries(entries)) as ZnodeView;
}

/**
 * The stored content of /zookeeper/config. It uses node ids, identically in all releases;
 * `asClientsSee` converts them. Undefined for a standalone server, which has no configuration, as
 * in ZooKeeper.
 */
export function configurationOf({ version, members }: Members): Uint8Array | undefined {
  const configs = members.map(memberConfigOf);
  if (configs.length === 1 && configs[0]?.port === 0) return undefined;
  const lines = [...configs.map((config) => serverLine(config)), `version=${version.toString(16)}`];
  return encoder.encode(lines.join('\n'));
}
