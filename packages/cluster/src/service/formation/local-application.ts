import { createHash } from 'node:crypto';
import { resolve } from 'node:path';
import { addressText, type Announcement } from './announcement.ts';
import { applicationFolders, ownLaunch, realPathOf } from './application-folder.ts';
import { FORMATION_LIMITS } from './limits.ts';

interface LocalApplicationOptions {
  readonly name: string;
  readonly dataDir: string | undefined;
  /** True if a peer must have a secret or a certificate to connect. */
  readonly isSecured: boolean;
  readonly onWarning: (text: string) => void;
}

/** Tells a replica's application from the others that use discovery 'local' on the same ports. */
export class LocalApplication {
  readonly name: string;
  readonly #options: LocalApplicationOptions;
  readonly #folders = applicationFolders(ownLaunch());
  readonly #reported = new Set<'apart' | 'merged'>();

  constructor(options: LocalApplicationOptions) {
    this.name = options.name;
    this.#options = options;
  }

  /** See `Announcement.application`. It is not kept, because `dataDir` may not exist at first. */
  get hashes(): readonly string[] {
    const { dataDir } = this.#options;
    const data = dataDir === undefined ? [] : [`data ${realPathOf(resolve(dataDir))}`];
    return [...this.#folders, ...data].map((path) =>
      createHash('sha256').update(path).digest('hex').slice(0, 16),
    );
  }

  /**
   * Judges a peer that has passed the handshake.
   *
   * @param announce returns this replica's announcement
   */
  excludes(peer: Announcement, announce: () => Announcement): boolean {
    if (this.#options.isSecured || peer.name !== this.name || this.#sharesFolder(peer))
      return false;
    // The members of a running cluster must hear each other, however they came together.
    const own = clusterIdsOf(announce());
    const isMember = clusterIdsOf(peer).some((id) => own.includes(id));
    this.#report(isMember ? 'merged' : 'apart', peer);
    return !isMember;
  }

  /** Judges a peer that has another secret. In this application's folder, that is a mistake. */
  excludesDenying(peer: Announcement): boolean {
    if (peer.name !== this.name) return true;
    if (this.#sharesFolder(peer)) return false;
    this.#report('apart', peer);
    return true;
  }

  /** A release that announces no folder must be joined, or an upgrade would lose its state. */
  #sharesFolder({ application }: Announcement): boolean {
    return application === undefined || this.hashes.some((hash) => application.includes(hash));
  }

  #report(outcome: 'apart' | 'merged', peer: Announcement): void {
    if (this.#reported.has(outcome)) return;
    this.#reported.add(outcome);
    const result =
      outcome === 'apart'
        ? 'so it shares no state and no locks with this one'
        : 'but is in the same cluster, which a restart may divide';
    this.#options.onWarning(
      `the replica of "${this.name}" at ${addressText(peer)} runs from another folder than ` +
        `${this.#folders[0]}, ${result}. If they are one application, give both the same ` +
        '`secret`. Otherwise give each its own `name`, or a `port` at least ' +
        `${2 * FORMATION_LIMITS.localReplicasMax} apart`,
    );
  }
}

const clusterIdsOf = ({ cluster }: Announcement): readonly string[] =>
  cluster === undefined ? [] : [cluster.id, ...cluster.replaces];
