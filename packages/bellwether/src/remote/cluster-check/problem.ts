/*
 * The catalogue of problems. The checks yield findings, which have a code and fields;
 * `wording/` turns them into sentences. docs/reference/problems.md lists the codes for users.
 */
import type { DivergenceStatus, GroupKind, Stall } from '@bellwether/cluster/internal';
import type { BackupStatus, CertificateExpiry, RepairView } from '../reports/node-view.ts';
import type { QuotaView, ReachedLimit } from '../reports/quota-view.ts';
import type { Reason } from './reasons.ts';

/** A node by its id or, if it reports none, by its client address. */
export interface Subject {
  readonly node: number | null;
  readonly clients?: string | null;
}

/** Text that a node has worded. It is shown, and never examined. */
interface Detail {
  readonly detail: string;
}

interface Votes {
  readonly voters: number;
  readonly votersAlive: number;
}

/** Groups with the same problem share one finding. */
export interface OfGroups {
  /** The first hundred. */
  readonly groups: readonly string[];
  readonly groupCount: number;
  /** Absent for the trees of a server. */
  readonly kind?: GroupKind | undefined;
}

interface Repair extends Detail {
  readonly node: number;
  /** Absent for the default group. */
  readonly group?: string;
  readonly cause: RepairView['cause'] | NonNullable<RepairView['finding']>;
}

interface OfLink {
  readonly nodes: readonly [number, number];
  readonly addresses: readonly [string, string];
  readonly hasPortMismatch?: true;
  readonly hasTlsMismatch?: true;
  /** Why their handshake fails. */
  readonly detail?: string;
}

/** An older release reports only the days. */
type Expiry = Subject & Pick<CertificateExpiry, 'daysLeft'> & Partial<CertificateExpiry>;

type Difference = Detail & { readonly remedy: string } & Pick<DivergenceStatus, 'waitsFor'>;

export interface History {
  readonly description: string;
  readonly nodes: readonly number[];
  /** It has a leader or a majority, so it can continue without a recovery. */
  readonly isViable: boolean;
}

export interface ClusterProblems {
  twoHistories: { readonly nodes: readonly number[]; readonly histories: readonly History[] };
  /** `missing` of the `silent` voters must return. */
  noQuorum: Votes & { readonly missing: number; readonly silent: readonly Subject[] };
  noLeader: Votes & { readonly silent: readonly Subject[] };
  /** An application has fewer voters than its declared size asks for, and so no redundancy. */
  votersMissing: { readonly voters: number; readonly wanted: number };
  lastingOutage: { readonly leaderlessMs: number };
  severalLeaders: { readonly leaders: readonly Subject[] };
  diverged: Difference;
  oneCopyLeft: { readonly node: number | null; readonly joining: number | null };
  witnessUnusable: Detail & { readonly nodes: readonly number[] };
  witnessRefuses: Detail & { readonly node: number };
  witnessMissing: { readonly node: number };
  linkDown: OfLink;
  linkRelayed: OfLink & { readonly via: readonly number[] };
  earlierBackup: NonNullable<BackupStatus['predecessor']>;
  backupFailed: Pick<BackupStatus, 'last'> & NonNullable<BackupStatus['failure']>;
  backupOverdue: Pick<BackupStatus, 'last'>;
  /** From the option `report` of an application, which chooses the `name`. */
  reported: Detail & { readonly name: string; readonly remedy: string };
}

export interface NodeProblems {
  /** `hint` is the advice of the failed connection, where that is the best one. */
  nodeSilent: Subject & Reason & { readonly isJoining?: true; readonly hint?: string };
  /** It is silent, and another node answers at its peer or client `address`. */
  wrongNode: Subject & { readonly address: string; readonly answeredBy: number };
  /** It is silent, and whatever listens at its peer `address` fails the handshake. */
  handshakeFails: Subject & Detail & { readonly address: string };
  /** Its peers hear from it, but an address that the caller has named does not answer. */
  nodeUnreachable: Subject & Reason & { readonly hint: string };
  nodeUnresponsive: Subject & { readonly part: 'service' | 'consensus' };
  /** `hasOnlyCopy`: the nodes that list it have no data. */
  runsAlone: Subject & { readonly hasOnlyCopy: boolean };
  nodeStarting: Subject & Reason;
  nodeCatchingUp: Subject;
  nodeLeaderless: Subject & { readonly leader: number | null };
  nodeLags: Subject & { readonly behind: number };
  nodeStalled: Subject & { readonly stall: Stall };
  notAdded: Subject & Detail;
  notMember: Subject;
  /** `address` is the peer address in the member list. A `joining` node waits for its vote. */
  wrongAddress: Subject &
    Detail & {
      readonly address: string;
      readonly listensAt: string | null;
      readonly role: 'voter' | 'learner' | 'joining';
      readonly hasFallback?: true;
      readonly answeredBy?: number;
    };
  unimportedData: Subject & { readonly directory: string };
  groupsWaiting: Subject & { readonly groupCount: number };
  diskFull: Repair;
  noDescriptors: Repair;
  repairing: Repair;
  repairBlocked: Repair;
  diskNearlyFull: Subject & { readonly freeBytes: number };
  directoryUnwritable: Subject & { readonly directory: string };
  keyFilesFaulty: Subject & Detail;
  certificateExpiring: Expiry;
  certificateExpired: Expiry;
  quotaNearlyFull: QuotaView & { readonly node: number };
  quotaReached: QuotaView & { readonly node: number };
  connectionLimit: ReachedLimit & { readonly node: number };
  memoryNearlyFull: { readonly node: number; readonly bytes: number; readonly bytesMax: number };
}

type OfReplica = OfGroups & { readonly node: number };

export interface GroupProblems {
  groupNoQuorum: OfGroups &
    Votes & {
      readonly missing: number;
      readonly silent: readonly Subject[];
      /** The silent voters that the cluster has removed. */
      readonly removed: readonly number[];
      /** The default group serves, so the group can be removed if it is lost. */
      readonly isRemovable: boolean;
    };
  /** With the first voter that has a reason not to serve. */
  groupNoLeader: OfGroups & Votes & Reason & { readonly node: number | null };
  groupRefused: OfGroups & Detail;
  groupUnknown: OfGroups;
  groupNotOpen: OfGroups;
  groupDiverged: OfGroups & Difference;
  fewCopies: OfGroups & { readonly voters: number; readonly toleranceMax: number };
  replicaNotServing: OfReplica & Reason;
  replicaLags: OfReplica;
  replicaLeft: OfReplica;
  replicaNotOpened: OfReplica;
  replicaUnusable: OfReplica & Detail;
}

export type ProblemFields = ClusterProblems & NodeProblems & GroupProblems;
export type ProblemCode = keyof ProblemFields;

/** A condition that needs an operator's attention, before it is worded. */
export type Finding<Code extends ProblemCode = ProblemCode> = {
  [Each in Code]: { readonly code: Each } & ProblemFields[Each];
}[Code];

export interface Words {
  readonly what: string;
  readonly advice: string;
}

/** `other`: a replica of an older release has sent only the words. */
export type Problem = (Finding | { readonly code: 'other' }) & Words;
