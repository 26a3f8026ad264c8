import { ErrorCode, OpCode } from '@bellwether/protocol';
import type { Mismatch } from './compare.ts';
import { FRAME_BYTES_MAX } from './limits.ts';
import { OLDER_SERVERS } from './older-servers.ts';
import { opOf, type Request } from './steps.ts';

/** The differing outcomes of one request. */
export interface Seen {
  /** undefined for a connect request. */
  readonly request: Request | undefined;
  readonly mismatches: readonly Mismatch[];
  /** Error code of the reply, or how the connection ended. */
  readonly bellwether: number | string;
  readonly zookeeper: number | string;
  /** The length of ZooKeeper's reply without its length prefix; 0 if there is none. */
  readonly zooKeeperBytes: number;
  readonly zooKeeperVersion: string;
  readonly zooKeeperServers: number;
}

/** An intended difference. docs/migrating/compatibility.md lists the same ones. */
export interface KnownDifference {
  /** The id under which that page lists it. */
  readonly id: string;
  readonly reason: string;
  /**
   * none: no consequence. reconnect: the connections now differ. endRound: the states now differ.
   */
  readonly aftermath: 'none' | 'reconnect' | 'endRound';
  readonly matches: (seen: Seen) => boolean;
}

/** Detected while events are compared. */
export const CLOSE_ORDER: KnownDifference = {
  id: 'close-order',
  reason: 'the ephemerals of a session that ends go in the order of their paths, not of a hash',
  aftermath: 'none',
  matches: () => false,
};

/** Detected while sessions reconnect. */
export const SERVER_BEHIND: KnownDifference = {
  id: 'server-behind',
  reason: 'a server that has seen less than its client catches up; ZooKeeper closes the connection',
  aftermath: 'none',
  matches: () => false,
};

/** Detected while a session syncs. */
export const LATE_SYNC: KnownDifference = {
  id: 'late-sync',
  reason:
    'what was acknowledged before a sync is seen after it; ZooKeeper sometimes answers before',
  aftermath: 'none',
  matches: () => false,
};

/** Both halves of a surrogate pair, in three bytes each. */
const HALVES = /0x(?:[0-9a-f]{2})*eda[0-9a-f]{3}edb[0-9a-f]{3}/;
const IDENTITY_FIELD = /^(acl|identity)\d+\.(id|perms|scheme|user)$/;

/** The data of /zookeeper/config on a standalone server. */
const NO_DATA = '""';

/** The contents of /zookeeper/config without the ports and version, which differ by system. */
function members(data: string): string {
  return data.replaceAll(/(127\.0\.0\.1):[\d:]+/g, '$1').replace(/version=[0-9a-f]+/, 'version');
}

/** A multiRead with a longer reply fails. */
const COLLECTIVE_BYTES_MAX = 32 * 1024 * 1024;
/** An upper bound on a request's size apart from its data. */
const REQUEST_OVERHEAD_BYTES = 1_000;

/** An upper bound on a request's size, from the data lengths in its script. */
function bytesIn(request: Request | undefined): number {
  const lengths = JSON.stringify(request ?? '').matchAll(/"bytes":(\d+)/g);
  return [...lengths].reduce((sum, [, bytes]) => sum + Number(bytes), REQUEST_OVERHEAD_BYTES);
}

const CONFIG_FIELDS: ReadonlySet<string> = new Set([
  'stat.mtime',
  'stat.version',
  'stat.dataLength',
]);

const DELIBERATE: readonly KnownDifference[] = [
  CLOSE_ORDER,
  SERVER_BEHIND,
  LATE_SYNC,
  {
    id: 'surrogates',
    reason:
      'a character beyond U+FFFF comes back in UTF-8, not as two separately encoded surrogates',
    aftermath: 'none',
    matches: ({ mismatches }) => mismatches.every(({ zookeeper }) => HALVES.test(zookeeper)),
  },
  {
    id: 'identity-order',
    reason: 'identities come in the order of authentication, not in hash order',
    aftermath: 'none',
    matches: ({ mismatches }) =>
      mismatches.every(({ name }) => IDENTITY_FIELD.test(name)) &&
      sorted(mismatches.map((each) => each.bellwether)) ===
        sorted(mismatches.map((each) => each.zookeeper)),
  },
  {
    id: 'null-path',
    reason: 'a path that is null makes the request malformed; ZooKeeper answers in several ways',
    aftermath: 'none',
    matches: ({ request, bellwether, zookeeper }) =>
      hasNullPath(request) &&
      bellwether === ErrorCode.marshallingError &&
      (zookeeper !== ErrorCode.ok || request?.op === 'addWatch' || request?.op === 'sync'),
  },
  {
    id: 'long-reply',
    reason: 'an answer to a multiRead that is very long is an error',
    aftermath: 'none',
    matches: ({ bellwether, zooKeeperBytes }) =>
      bellwether === ErrorCode.marshallingError && zooKeeperBytes > COLLECTIVE_BYTES_MAX,
  },
  {
    id: 'long-request',
    reason: 'a request longer than jute.maxbuffer is an error; ZooKeeper closes the connection',
    aftermath: 'reconnect',
    matches: ({ request, bellwether, zookeeper }) =>
      bellwether === ErrorCode.marshallingError &&
      zookeeper === 'closed' &&
      bytesIn(request) > FRAME_BYTES_MAX,
  },
  {
    id: 'error-without-body',
    reason: 'the error reply to a malformed multi or multiRead has no body',
    aftermath: 'none',
    matches: ({ request, mismatches, zookeeper }) =>
      opOf(request)?.startsWith('multi') === true &&
      zookeeper === ErrorCode.marshallingError &&
      mismatches.length === 1 &&
      mismatches[0]!.name === 'rest' &&
      mismatches[0]!.bellwether === 'nothing',
  },
  {
    id: 'empty-path-count',
    reason: 'getAllChildrenNumber gives the same count for "" as for "/"',
    aftermath: 'none',
    matches: ({ request, mismatches }) =>
      request?.op === 'getAllChildrenNumber' &&
      request.path === '' &&
      mismatches.every(({ name }) => name === 'count'),
  },
  {
    id: 'bare-check',
    reason: 'a check outside of a multi is answered, not refused',
    aftermath: 'reconnect',
    matches: ({ request }) => opOf(request) === 'check',
  },
  {
    id: 'config-node',
    reason: 'ports and the version of the configuration are each system’s own; one server has none',
    aftermath: 'none',
    matches: ({ request, mismatches }) =>
      request !== undefined &&
      (request.op === 'reconfig' || JSON.stringify(request).includes('"/zookeeper/config"')) &&
      mismatches.every(({ name, bellwether, zookeeper }) =>
        name === 'data'
          ? zookeeper === NO_DATA || members(bellwether) === members(zookeeper)
          : CONFIG_FIELDS.has(name) || (name === 'stat.mzxid' && bellwether === '0'),
      ),
  },
  {
    id: 'null-id',
    reason: 'an id in an ACL that is null is an empty one; ZooKeeper says MARSHALLINGERROR',
    aftermath: 'none',
    matches: ({ request, bellwether, zookeeper }) =>
      JSON.stringify(request ?? '').includes('"id":null') &&
      bellwether === ErrorCode.invalidACL &&
      zookeeper === ErrorCode.marshallingError,
  },
  {
    id: 'config-version',
    reason: 'the version of /zookeeper/config begins at -1; with ZooKeeper on its own, at 0',
    aftermath: 'endRound',
    matches: ({ request, mismatches, zooKeeperServers }) =>
      zooKeeperServers === 1 &&
      JSON.stringify(request ?? '').includes('"/zookeeper/config"') &&
      mismatches.some(({ bellwether, zookeeper }) => {
        return [bellwether, zookeeper].includes(String(ErrorCode.badVersion));
      }),
  },
  {
    id: 'quota-multi',
    reason: 'what a multi has done counts for the quotas of what it does next',
    aftermath: 'endRound',
    matches: ({ request, mismatches }) =>
      opOf(request) === 'multi' &&
      mismatches.some(({ bellwether, zookeeper }) => {
        return [bellwether, zookeeper].includes(String(ErrorCode.quotaExceeded));
      }),
  },
  {
    id: 'ipv6-acl',
    reason: 'an ACL of scheme ip may name an IPv6 address',
    aftermath: 'endRound',
    matches: ({ request, bellwether, zookeeper, mismatches }) =>
      /"scheme":"ip","id":"[^"]*:/.test(JSON.stringify(request ?? '')) &&
      (zookeeper === ErrorCode.invalidACL || opOf(request) === 'multi') &&
      (bellwether === ErrorCode.ok || mismatches.length > 0),
  },
  {
    id: 'reconfig-number',
    reason:
      'an id that is not a number is a bad argument of reconfig; ZooKeeper says MARSHALLINGERROR',
    aftermath: 'none',
    matches: ({ request, bellwether, zookeeper }) =>
      request?.op === 'reconfig' &&
      bellwether === ErrorCode.badArguments &&
      zookeeper === ErrorCode.marshallingError,
  },
  {
    id: 'sasl-acl',
    reason: 'an ACL of scheme sasl is valid, whether a provider is configured or not',
    aftermath: 'endRound',
    matches: ({ request, bellwether, zookeeper }) =>
      request !== undefined &&
      JSON.stringify(request).includes('"scheme":"sasl"') &&
      bellwether === ErrorCode.ok &&
      zookeeper === ErrorCode.invalidACL,
  },
  {
    id: 'withheld-event',
    reason: 'a watch whose event the client may not see stays; ZooKeeper takes it away',
    aftermath: 'endRound',
    matches: ({ request, mismatches, bellwether, zookeeper }) => {
      if (mismatches.length === 1 && mismatches[0]!.name === 'events')
        return isOneMore(mismatches[0]!);
      const isAboutWatches = request?.op === 'checkWatches' || request?.op === 'removeWatches';
      return isAboutWatches && bellwether === ErrorCode.ok && zookeeper === ErrorCode.noWatcher;
    },
  },
  {
    id: 'create-session',
    reason: 'sessions are created by connecting: the op code of that transaction is unknown',
    aftermath: 'endRound',
    matches: ({ request }) => request?.op === 'other' && request.opCode === OpCode.createSession,
  },
];

/** All of them, in the order in which they are tried. */
export const KNOWN_DIFFERENCES: readonly KnownDifference[] = [...DELIBERATE, ...OLDER_SERVERS];

/** True if Bellwether sent all of ZooKeeper's events and some more, without duplicates. */
function isOneMore({ bellwether, zookeeper }: Mismatch): boolean {
  const [ours, theirs] = [bellwether, zookeeper].map(eventsIn) as [string[], string[]];
  const isWhole = theirs.every((event) => ours.includes(event));
  return isWhole && ours.length > theirs.length && new Set(ours).size === ours.length;
}

function eventsIn(text: string): readonly string[] {
  return text === 'none' ? [] : text.split(', ').map((event) => event.replace(/ zxid .*$/, ''));
}

function sorted(values: readonly string[]): string {
  return JSON.stringify([...values].sort());
}

function hasNullPath(request: Request | undefined): boolean {
  return request !== undefined && 'path' in request && request.path === null;
}

/** Counts how often each known difference was seen. */
export class KnownCounts {
  readonly counts = new Map<string, number>();

  /** Finds and counts the known difference that explains `seen`. */
  find(seen: Seen): KnownDifference | undefined {
    const known = KNOWN_DIFFERENCES.find((each) => each.matches(seen));
    if (known !== undefined) this.count(known.id);
    return known;
  }

  count(id: string): void {
    this.counts.set(id, (this.counts.get(id) ?? 0) + 1);
  }
}
