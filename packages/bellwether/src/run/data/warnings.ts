import { ADOPT_MARKER, type Notice, type Unsent } from '@bellwether/folder';
import type { Logger } from '../../common/log/logger.ts';
import { shellWord } from '../../common/printed-commands.ts';
import { formatBytes } from '../../common/text/bytes.ts';
import type { Obstacle } from '../decisions/standing.ts';
import { DATA_LIMITS } from '../limits.ts';
import type { Listener } from '../process/listeners.ts';
import type { Hazards } from './hazards.ts';
import { adviceOn, type LinkOut } from './outside.ts';

const GAPS = {
  cutOff:
    'was open in another process, such as an sqlite3 shell, which now has a deleted copy of it: ' +
    'end that process, and open the database only where the program runs',
  locked:
    "is another user's, and is not replicated: give it to the program's user, or add --exclude",
  missed:
    'had changed without an event, as by a process that is not the program, or by another machine. ' +
    'A failover can lose such changes',
} as const;

const EXCLUDE = 'add --exclude if the program can lose this file';

/** Why a large file is compared in full, and the remedy. */
const COSTS = {
  journal: ['each change,', 'add --sqlite-wal, which avoids that'],
  writes: ['each change,', `${EXCLUDE}, but never for a database's log`],
  mapped: [
    'each answer, because the program has mapped it,',
    `${EXCLUDE}, or switch its mapping off`,
  ],
  aio: [
    'each answer, because the program uses Linux AIO,',
    'switch that off in the program, or start Bellwether with no_new_privs, as "setpriv --no-new-privs" does',
  ],
  hidden: [
    'each answer, because a process of the program cannot be inspected,',
    "run Bellwether as that process's user, or give it CAP_SYS_PTRACE",
  ],
  fileSystem: [
    'each answer, because its file system does not record mapped writes,',
    'put the folder on ext4, XFS, Btrfs or ZFS',
  ],
} as const;

/** Tells the operator each finding once, and keeps those that put data at risk for `health`. */
export class Warnings {
  readonly #log: Logger;
  readonly #said = new Set<string>();
  #aside:
    { readonly kept: string; readonly first: string; count: number; atMs: number } | undefined;
  #hazards: Hazards | undefined;

  constructor(log: Logger) {
    this.#log = log;
  }

  /** Each `what` completes "this replica ...". */
  get problems(): readonly Obstacle[] {
    const [aside, losses] = [this.#aside, this.#hazards ? lossesOf(this.#hazards) : []];
    const isRecent = aside !== undefined && performance.now() - aside.atMs < DATA_LIMITS.setAsideMs;
    return [
      ...(isRecent ? [ofSetAside(aside)] : []),
      ...losses.slice(0, 1).map((it) => ({ ...it, what: `runs a program that ${it.what}` })),
    ];
  }

  onNotice(notice: Notice): void {
    const { type, path } = notice;
    if (type === 'setAside') return this.#onSetAside(path, notice.kept);
    if (type === 'converted') return this.#log.event('dataConverted', `${path} now uses a WAL`);
    if (type === 'replaced') {
      const text = `${path} is now another directory, whose contents replace the data on all replicas`;
      const advice =
        'if that is a mistake, put the old one back, or see docs/operating/folder-backups.md';
      return this.#log.event('dataReplaced', `${text}: ${advice}`);
    }
    if (type === 'longRead') {
      const text = `answers wait until ${path} (${formatBytes(notice.bytes)}) is read and replicated`;
      return this.#log.event('dataSlow', `${text}: ${EXCLUDE}`);
    }
    if (type === 'markerIgnored') {
      const advice = 'stop this replica, put the files and the marker in place, and start it again';
      return this.#log.event(
        'dataMarkerIgnored',
        `${path} was deleted, because the folder is in use: ${advice}`,
      );
    }
    if (!this.#isNew(type, path)) return;
    if (notice.type !== 'slow')
      return this.#log.event('dataNotCovered', `${path} ${GAPS[type as keyof typeof GAPS]}`);
    const [occasion, advice] = COSTS[notice.cause];
    const cost = `${path} (${formatBytes(notice.bytes)}) is compared in full for ${occasion}`;
    this.#log.event('dataSlow', `${cost} and answers wait for that: ${advice}`);
  }

  /** Undefined while the program does not run here. */
  onHazards(hazards: Hazards | undefined): void {
    this.#hazards = hazards;
    for (const { what, advice } of hazards ? lossesOf(hazards) : [])
      if (this.#isNew('loss', what))
        this.#log.event('dataNotCovered', `the program ${what}: ${advice}`);
    for (const { address } of hazards?.exposed ?? []) {
      if (!this.#isNew('exposed', address)) continue;
      const risk =
        'a client that connects there can get an answer for a write that a failover loses';
      const advice = 'make it listen on 127.0.0.1, or block that port';
      this.#log.event('dataBypass', `the program listens on ${address}, and ${risk}: ${advice}`);
    }
  }

  /** The tenure before this replica's has not ended in order. */
  onInterrupted(replica: string): void {
    const text = `${replica} was killed, frozen or cut off, so the program gets its files as after a crash`;
    const advice = `If it finds a change incomplete, look for a copy in set-aside/ on ${replica}`;
    this.#log.event('dataInterrupted', `${text}. ${advice}: see docs/guides/run-data.md`);
  }

  /** Not a problem for `health`, because every partition of the active replica can cause it. */
  onUnsent({ kept, directory, dropped }: Unsent): void {
    const say = (paths: readonly string[], fate: string): void => {
      if (paths.length === 0) return;
      const more = paths.length - DATA_LIMITS.namedFilesMax;
      const names = paths.slice(0, DATA_LIMITS.namedFilesMax).join(', ');
      const text = `the program wrote ${names}${more > 0 ? ` and ${more} more` : ''}`;
      this.#log.event('dataSetAside', `${text} too late for the cluster. ${fate}`);
    };
    say(kept, `Copies are kept in ${directory}. See whether you need them, and then delete them`);
    say(
      dropped,
      'Those changes are undone without a copy, for lack of room: see docs/reference/run-data.md',
    );
  }

  #onSetAside(path: string, kept: string): void {
    const atMs = performance.now();
    if (this.#aside?.kept === kept) return void (this.#aside.count += 1);
    this.#aside = { kept, first: path, count: 1, atMs };
    const text = `${path} differed from the cluster's data, by an edit or by a change that was not replicated. It and any other such files are kept in ${kept}`;
    const advice = `To change the data, do that where the program runs, or use ${ADOPT_MARKER}`;
    this.#log.event('dataSetAside', `${text}. ${advice}: see docs/guides/run-data.md`);
  }

  #isNew(kind: string, subject: string): boolean {
    const key = `${kind} ${subject}`;
    if (this.#said.has(key) || this.#said.size >= DATA_LIMITS.warningsMax) return false;
    this.#said.add(key);
    return true;
  }
}

const ofSetAside = ({
  kept,
  first,
  count,
}: {
  kept: string;
  first: string;
  count: number;
}): Obstacle => ({
  name: 'dataSetAside',
  what: `has set aside ${first}${count > 1 ? ` and ${count - 1} more` : ''}, which differed from the cluster's data`,
  advice: `see whether you need the files in ${kept}; this is forgotten after ten minutes`,
});

/** What a failover would lose. Each `what` completes "the program ...". */
const lossesOf = (hazards: Hazards): readonly Obstacle[] => [
  ...refusalsOf(hazards),
  ...hazards.changed.map(ofOutside),
  ...(hazards.link ? [ofLink(hazards.link)] : []),
  ...hazards.exposed.filter((it) => it.remoteClient).map(ofBypass),
];

/** The losses that only the program can have caused. No other may keep it from running. */
export const refusalsOf = ({ outside, volatile }: Hazards): readonly Obstacle[] => [
  ...outside.map(ofOutside),
  ...volatile.map(ofVolatile),
];

const ofLink = (it: LinkOut): Obstacle => ({
  name: 'dataNotCovered',
  what: `can write through the link ${it.link} to ${it.target}, which a failover would lose`,
  advice: adviceOn(it),
});

const ofBypass = ({ address, remoteClient }: Listener): Obstacle => ({
  name: 'dataNotCovered',
  what: `answers ${remoteClient} directly on ${address}, before its writes are replicated`,
  advice: 'send that client to the forwarded port, and make the program listen on 127.0.0.1',
});

const ofVolatile = (name: string): Obstacle => ({
  name: 'dataNotCovered',
  what: `has a ${name} without an append-only file in a replicated folder, whose writes a failover would lose`,
  advice:
    'give it "--appendonly yes --appendfsync always", and a --dir inside a --data folder. If it has data ' +
    `already, send it "CONFIG SET appendonly yes" first, or it starts empty. If it is a cache, add --exclude ${name}`,
});

const ofOutside = (path: string): Obstacle => ({
  name: 'dataNotCovered',
  what: `writes the database ${path}, which a failover would lose`,
  advice: `add --data for its folder. If the program can do without it, add --exclude ${shellWord(path)}, or exclude its folder`,
});
