import type { Members, NodeStatus } from '@bellwether/cluster';
import type { ZnodeView } from '@bellwether/coordination';
import { nodeIdOf } from '../../common/server-id.ts';
import { memberConfigOf, serverLine } from '../../node/members/member-note.ts';
import { atPresentAddresses } from '../../node/members/moved-members.ts';
import type { NodeConfig } from '../../node/node-config.ts';

const CONFIG_PATH = '/zookeeper/config';
const SERVER_0_IN_TREE = `server.${nodeIdOf(0)}=`;
const encoder = new TextEncoder();

/** The node from which a client reads. */
export interface ServingNode {
  readonly status: NodeStatus | undefined;
  readonly settings: Pick<NodeConfig, 'members' | 'groupName'>;
}

/**
 * A znode as clients read it. Only /zookeeper/config can differ from the tree, which is the same on
 * every node and in all releases: it has the recorded addresses, and a server 0 under its node id.
 */
export function asClientsSee(path: string, znode: ZnodeView, node: ServingNode): ZnodeView {
  if (path !== CONFIG_PATH) return znode;
  const stored = new TextDecoder().decode(znode.data ?? undefined);
  const seen = withServer0(withPresentAddresses(stored.split('\n'), node)).join('\n');
  if (seen === stored) return znode;
  const data = encoder.encode(seen);
  return changed(znode, { data, dataLength: data.length });
}

/** /zookeeper/config for a membership that the other nodes have applied and this node has not. */
export function configurationAfter(before: ZnodeView, members: Members): ZnodeView {
  const { version: mzxid, timeMs: mtime } = members;
  const data = configurationOf(members) ?? null;
  return changed(before, { data, dataLength: data?.length ?? 0, mzxid, mtime });
}

/**
 * Clients such as Curator connect to the listed addresses, at which the source of a clone may still
 * run. A moved member that is not configured is therefore listed without a client address.
 */
function withPresentAddresses(lines: string[], { status, settings }: ServingNode): string[] {
  const moved = status?.members?.members.filter(({ id }) => status.moved?.includes(id)) ?? [];
  const present = new Map(
    moved.map(memberConfigOf).map((member) => {
      const [now = { ...member, clientPort: undefined }] = atPresentAddresses(
        [member],
        status,
        settings,
      );
      return [peerIn(serverLine(member)), serverLine(now)];
    }),
  );
  // Matched by address, because the tree may have a new one before the status has.
  return lines.map((line) => present.get(peerIn(line)) ?? line);
}

/** The `server.N=host:port` with which a line begins. */
const peerIn = (line: string): string => line.replace(/:\d+:(participant|observer).*/, '');

function withServer0(lines: string[]): string[] {
  const line = lines.find((one) => one.startsWith(SERVER_0_IN_TREE));
  if (line === undefined) return lines;
  return [`server.0=${line.slice(SERVER_0_IN_TREE.length)}`, ...lines.filter((it) => it !== line)];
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
