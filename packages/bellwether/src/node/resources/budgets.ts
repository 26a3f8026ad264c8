/* Divides a node's memory and file descriptors. docs/internals/memory.md has the reasons. */
import { type MemoryLimits, memoryLimits } from '../../common/memory-limits.ts';
import { openFileLimit } from '../reports/open-files.ts';

const KIB = 1024;
const MIB = 1024 * KIB;

/** The limits of one node for all its groups together, in bytes unless noted. */
export interface Budgets {
  /** The replicated state. Infinity if the quota is off. */
  readonly data: number;
  /** The part of it that is on the JavaScript heap. */
  readonly heap: number;
  readonly watches: number;
  readonly sessions: number;
  /** Unanswered requests and unread replies. */
  readonly buffers: number;
  /** The number of client connections that the memory allows. */
  readonly connections: number;
  /** The number of file descriptors for client ports and their connections. */
  readonly descriptors: number;
}

export const NO_BUDGETS: Budgets = {
  data: Infinity,
  heap: Infinity,
  watches: Infinity,
  sessions: Infinity,
  buffers: Infinity,
  connections: Infinity,
  descriptors: Infinity,
};

export interface ProcessLimits extends MemoryLimits {
  readonly descriptors: number;
}

export const descriptorLimit = (): number => (openFileLimit() > 0 ? openFileLimit() : Infinity);

export const processLimits = (): ProcessLimits => ({
  ...memoryLimits(),
  descriptors: descriptorLimit(),
});

/** The memory of a server's two processes under load, without data. */
const SERVER_BASE_BYTES = 256 * MIB;
/** The same for a replica with a small application. */
const REPLICA_BASE_BYTES = 176 * MIB;
/** The largest reply that is built at once has to fit. */
const BUFFER_BYTES_MIN = 48 * MIB;
const CONNECTION_BYTES = { plaintext: 8 * KIB, tls: 40 * KIB } as const;
/** For Node.js itself, backups, certificates, the audit log and four-letter words. */
const OWN_DESCRIPTORS = 64;
/** Each of the three HTTP ports may use this share of the descriptors. */
export const HTTP_DESCRIPTOR_SHARE = 1 / 32;

/** @param quotaBytes the configured quota; 0 turns it off */
export function serverBudgets(
  { memoryBytes, heapBytes, descriptors }: ProcessLimits,
  quotaBytes: number | undefined,
  clients: keyof typeof CONNECTION_BYTES,
): Budgets {
  const spare = Math.max(memoryBytes - SERVER_BASE_BYTES, memoryBytes / 4);
  const forClients = descriptors * (1 - 3 * HTTP_DESCRIPTOR_SHARE) - OWN_DESCRIPTORS;
  return withQuota(quotaBytes, {
    data: Math.floor(spare / 4),
    heap: Math.floor(heapBytes / 3),
    watches: Math.floor(Math.min(spare / 8, heapBytes / 4)),
    sessions: Math.floor(Math.min(spare, heapBytes) / 16),
    buffers: Math.floor(Math.max(spare / 8, BUFFER_BYTES_MIN)),
    connections: Math.floor(spare / 4 / CONNECTION_BYTES[clients]),
    descriptors: Math.floor(Math.max(forClients, descriptors / 8)),
  });
}

/** A replica holds its data three to five times, and a map's text is on the heap. */
export function replicaBudgets(
  { memoryBytes, heapBytes, descriptors }: ProcessLimits,
  quotaBytes: number | undefined,
): Budgets {
  const share = Math.floor(Math.min(memoryBytes / 32, heapBytes / 16));
  const data = Math.min((memoryBytes - REPLICA_BASE_BYTES) / 6, memoryBytes / 9, heapBytes / 4);
  return withQuota(quotaBytes, {
    data: Math.floor(Math.max(data, share / 2)),
    heap: Math.floor(heapBytes / 3),
    watches: share,
    sessions: share,
    buffers: BUFFER_BYTES_MIN,
    connections: Math.floor(share / CONNECTION_BYTES.plaintext),
    descriptors: Math.floor(descriptors / 4),
  });
}

function withQuota(quotaBytes: number | undefined, budgets: Budgets): Budgets {
  if (quotaBytes === 0) return { ...NO_BUDGETS, descriptors: budgets.descriptors };
  return { ...budgets, data: quotaBytes ?? budgets.data };
}
