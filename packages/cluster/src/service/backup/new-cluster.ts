/* Turns a cluster's image into the initial data of a new cluster. */
import type { Entry, LogIndex, Term } from '@bellwether/raft';
import { ClusterError } from '../../shared/errors.ts';
import { Catalogue } from '../groups/catalogue.ts';
import type { BackupKind, Image, Manifest, Part } from './image.ts';
import type { InitialCluster, InitialGroup } from './initial-directory.ts';
import { ARCHIVE_LIMITS } from './limits.ts';

/** Rebuilds the state of one group from its snapshot and log. */
export interface Replayer {
  /** Set only for the default group of a server or host. */
  readonly catalogue: Catalogue | undefined;
  restore(chunks: Iterable<Uint8Array>, index: LogIndex): void;
  apply(entry: Entry): void;
  /** Returns the state in its backup format. */
  finish(): Promise<Pick<Part, 'index' | 'bytes' | 'chunks'>>;
}

/** The distance by which a new cluster jumps past the old one's terms and indexes. */
export interface TermJump {
  readonly origin: 'restore' | 'recovery';
  readonly terms: number;
}

/** Makes a group's first snapshot from its part. `catalogue` is given for the default group. */
export type ToInitialState = (
  part: Part,
  jump: TermJump,
  catalogue: Catalogue | undefined,
) => Promise<Pick<InitialGroup, 'index' | 'chunks' | 'digest'>>;

export interface NewClusterOptions {
  readonly origin: TermJump['origin'];
  readonly clusterId: string;
  readonly toInitialState: ToInitialState;
  /** A term that was in use, besides those in the image. */
  readonly aboveTerm?: Term | undefined;
}

export function newClusterFrom(
  { manifest, parts }: Image,
  { origin, clusterId, toInitialState, aboveTerm = 0 }: NewClusterOptions,
): InitialCluster {
  const { termsAboveBackup, termsAboveSurvivors, termMax } = ARCHIVE_LIMITS;
  const jump = { origin, terms: origin === 'restore' ? termsAboveBackup : termsAboveSurvivors };
  const ids = new Map(manifest.groups.map(({ name, id }) => [name, id]));
  async function* groups(): AsyncGenerator<InitialGroup> {
    for await (const part of parts) {
      const term = Math.max(part.term, aboveTerm) + jump.terms;
      if (term > termMax) {
        throw new ClusterError('BAD_OPTIONS', `terms would continue at ${term}, above ${termMax}`);
      }
      const catalogue = part.group === null ? initialCatalogue(manifest) : undefined;
      const id = part.group === null ? undefined : ids.get(part.group);
      yield { id, term, timeMs: part.timeMs, ...(await toInitialState(part, jump, catalogue)) };
    }
  }
  return { clusterId, origin, groups: groups() };
}

/** The groups have no initial members yet: the new cluster's members bootstrap them. */
export function initialCatalogue({
  newestGroup,
  groups,
}: Pick<Manifest, 'newestGroup' | 'groups'>): Catalogue {
  const records = groups.map((group) => ({
    ...group,
    founders: [],
    isRestored: true,
    version: 0,
    left: [],
  }));
  return new Catalogue({ newest: newestGroup, groups: records });
}

const WRITERS: Readonly<Record<BackupKind, string>> = {
  server: 'a server: use "bellwether restore FILE"',
  cluster: "a program's Cluster: use restoreBackup() of the library",
  host: "a program's ClusterHost: use restoreBackup() of the library",
  // In double quotes, the command would be printed with the flags of a running cluster.
  app: 'an application with databases or groups: stop its replicas, and use `bellwether restore FILE --to DIR`',
};

/** @throws ClusterError BAD_BACKUP for a backup of any other kind */
export function checkKind(name: string, kind: BackupKind, ...kinds: readonly BackupKind[]): void {
  if (kinds.includes(kind)) return;
  throw new ClusterError('BAD_BACKUP', `${name} is a backup of ${WRITERS[kind]}`);
}
