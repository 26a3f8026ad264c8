/*
 * What the supervisors keep in their application, in format 1. Each has its `Standing` in its
 * member's metadata, which disappears with it. The history is one entry of a map. Unknown fields
 * are ignored.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { Hold } from '@bellwether/client/recipes';
import type { App, AppMember, SharedMap } from '../app/index.ts';
import type { DataStanding } from './data/fitness.ts';
import type { Candidate, Obstacle, Standing } from './decisions/standing.ts';

export const FORMAT = 1;
const LOCK = 'program';
export const RECORD = 'program';

/** Present if the replica has `--data`. */
export interface ReplicaData extends DataStanding {
  /** They need an operator, but do not keep it from running the program. */
  readonly problems: readonly Obstacle[];
  /** The tenure whose holder has asked for a successor, if this replica has been current since. */
  readonly currentAt?: number | undefined;
}

export interface Metadata {
  readonly run: Standing & {
    readonly data?: ReplicaData | undefined;
    readonly format: number;
    /** It starts the program only once the record says so. Release 0.5.0 does not wait for that. */
    readonly recordsFirst?: true;
    /** Of its listener for tunnels; absent if it runs alone. */
    readonly address?: string | undefined;
  };
}

/**
 * The latest tenure. Its holder writes it before each start, so it proves to a frozen program's
 * replica that no other has started one. `switchover` adds a request.
 */
export interface ProgramRecord {
  readonly format: number;
  readonly tenure: number;
  readonly replica: string;
  /** The replica's host and port, which outlast a restart of its supervisor. */
  readonly place: string;
  /** Since when the program has been on this replica, and the time of its latest start. */
  readonly sinceMs: number;
  readonly startedMs: number;
  /** The `BELLWETHER_RUN_ID` of that start. */
  readonly runId?: string;
  /** The program has run with `--data`, and so must not run without. */
  readonly hasData?: boolean;
  readonly moves: number;
  readonly restarts: number;
  readonly lastMove?: Change & { readonly from: string };
  readonly lastRestart?: Change;
  /** Why the tenure has ended. A replica that was lost leaves none. */
  readonly end?: string;
  /** With `isOpen`, the request names no replica, and `to` was the best at that time. */
  readonly switchover?: { readonly to: string; readonly isOpen?: boolean };
}

export interface Change {
  readonly atMs: number;
  readonly reason: string;
}

export interface Replica extends Candidate {
  readonly name: string;
  readonly data?: ReplicaData | undefined;
  readonly address?: string | undefined;
  readonly recordsFirst?: true;
}

export type RunApp = App<Metadata | undefined>;

export const recordsOf = (app: RunApp): SharedMap<ProgramRecord> => app.map('bellwether-run');

/**
 * Takes the program's lock in a context of its own, so that it does not fence the caller. A
 * supervisor records what has happened after a loss too, and each change checks the tenure.
 */
export const acquireLock = (app: RunApp, signal: AbortSignal): Promise<Hold> =>
  AsyncLocalStorage.snapshot()(() => app.lock(LOCK).acquire({ signal }));

/** The members that are supervisors, oldest first. */
export const replicasOf = (app: RunApp): readonly Replica[] =>
  app.members.list().flatMap(replicaOf);

function replicaOf({ id, name, metadata }: AppMember<Metadata | undefined>): readonly Replica[] {
  return metadata?.run === undefined ? [] : [{ ...metadata.run, id, name }];
}

/** During a hand-over two may claim it, and the later one is right. */
export function holderAmong(replicas: readonly Replica[]): Replica | undefined {
  return replicas.filter((it) => it.stage).sort((a, b) => b.tenure! - a.tenure!)[0];
}

export const WITHOUT_DATA: Obstacle = {
  name: 'dataFolderMissing',
  what: "has no --data, but the cluster replicates the program's folder",
  advice: 'start it with the same --data as the others',
};

export const placeOf = ({ address = '' }: Pick<Replica, 'address'>): string =>
  address.replace(/^.*@/, '');

/**
 * A replica that stops without a majority stays listed until its session ends. It is known to be
 * gone once a later one has its host and port.
 *
 * @param replicas oldest first
 */
export const withoutPredecessors = (replicas: readonly Replica[]): readonly Replica[] =>
  replicas.filter(
    (one, at) => !one.address || !replicas.slice(at + 1).some((it) => placeOf(it) === placeOf(one)),
  );

export interface Start extends Pick<ProgramRecord, 'tenure' | 'replica' | 'place' | 'hasData'> {
  readonly atMs: number;
  readonly runId: string;
  /** Why the previous start of this tenure has ended. */
  readonly reason: string | undefined;
}

export function afterStart(old: ProgramRecord | undefined, start: Start): ProgramRecord {
  const { tenure, replica, place, atMs, runId, hasData } = start;
  const own = {
    format: FORMAT,
    tenure,
    replica,
    place,
    startedMs: atMs,
    runId,
    ...(hasData && { hasData }),
  };
  if (old === undefined) return { ...own, sinceMs: atMs, moves: 0, restarts: 0 };
  if (old.tenure > tenure || old.runId === runId) return old;
  const { end, switchover, ...kept } = old;
  const reason = start.reason ?? end ?? `${old.replica} was killed, frozen or cut off`;
  if (old.replica !== replica || old.place !== place) {
    const lastMove = { atMs, reason, from: old.replica };
    return { ...kept, ...own, sinceMs: atMs, moves: old.moves + 1, lastMove };
  }
  const request = old.tenure === tenure && switchover && { switchover };
  return { ...kept, ...own, ...request, restarts: old.restarts + 1, lastRestart: { atMs, reason } };
}
