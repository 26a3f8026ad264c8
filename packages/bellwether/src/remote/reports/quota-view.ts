import { digits } from '../../common/text/digits.ts';

const MORE_MEMORY = 'or give the node more memory';

/** The resources that a node rations among its clients. */
export const RESOURCES = {
  data: {
    of: 'the memory quota',
    effect: 'writes that add data are refused',
    advice: 'delete znodes, give the smallest member more memory, or set limits.memoryQuotaBytes',
  },
  heap: {
    of: "the data's share of the heap",
    effect: 'writes that add data are refused',
    advice: 'delete znodes, or raise --max-old-space-size in NODE_OPTIONS on every member',
  },
  watches: {
    of: 'the memory for watches',
    effect: 'clients with many watches get no more',
    advice: `stop the client that sets them, ${MORE_MEMORY}`,
  },
  sessions: {
    of: 'the memory for sessions',
    effect: 'new sessions are refused',
    advice: `stop the client that abandons its sessions, ${MORE_MEMORY}`,
  },
  buffers: {
    of: 'the memory for requests and replies',
    effect: 'the clients that hold the most are disconnected',
    advice: `check the clients that the log names, ${MORE_MEMORY}`,
  },
  connections: {
    of: 'the connections that its memory allows',
    effect: 'new clients are refused',
    advice: `stop the client that leaks connections, ${MORE_MEMORY}`,
  },
  descriptors: {
    of: 'the file descriptors for clients',
    effect: 'new clients are refused',
    advice: 'stop the client that leaks connections, or raise the limit (ulimit -n, LimitNOFILE)',
  },
} as const;
export type Resource = keyof typeof RESOURCES;

/** A node's use of one resource: a count of connections and descriptors, otherwise bytes. */
export interface QuotaView {
  readonly resource: Resource;
  readonly used: number;
  readonly max: number;
  /** The server id of the member whose limit applies, if that is another node. */
  readonly setBy?: number;
  /** Refusals since the node started. */
  readonly refusals: number;
  /** It has refused something, and has not had room since. */
  readonly isReached: boolean;
}

/** A configured limit at which one group of a node refuses connections. */
export interface ReachedLimit {
  readonly setting: 'connectionsPerAddressMax' | 'connectionsMax';
  readonly max: number;
  /** Undefined for the default group. */
  readonly group?: string | undefined;
}

/** From this share on, a resource counts as nearly used up. */
export const NEARLY_FULL = 0.9;

export const mibText = (bytes: number): string => `${digits(bytes / 2 ** 20)} MiB`;

/** For example, "uses 98% of the memory quota (101 MiB of 103 MiB)". */
export function quotaText({ resource, used, max, setBy, isReached }: QuotaView): string {
  const { of, effect } = RESOURCES[resource];
  const amount = resource === 'connections' || resource === 'descriptors' ? String : mibText;
  const origin = setBy === undefined ? '' : `, the limit of node ${setBy}`;
  const text = `uses ${Math.round((100 * used) / max)}% of ${of} (${amount(used)} of ${amount(max)}${origin})`;
  return isReached ? `${text}, so ${effect}` : text;
}
