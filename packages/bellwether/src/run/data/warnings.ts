import { ADOPT_MARKER, type Notice, type Unsent } from '@bellwether/folder';
import type { Logger } from '../../common/log/logger.ts';
import { formatBytes } from '../../common/text/bytes.ts';
import type { Obstacle } from '../decisions/standing.ts';
import { DATA_LIMITS } from '../limits.ts';
import type { Hazards } from './hazards.ts';

const GAPS = {
  cutOff:
    'was open in another process, such as an sqlite3 shell, which now has a deleted copy of it: ' +
    'end that process, and open the database only where the program runs',
  locked:
    "is another user's, and is not replicated: give it to the program's user, or add --exclude",
  leadsOutside:
    'is a link out of the folder, and what lies behind it is not replicated: add --data for that, ' +
    'or --exclude for the link',
  missed:
    'had changed without an event, as through mapped memory, a hard link outside the folder or ' +
    'another machine. A failover can lose such changes',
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
    const [aside, { mapped = [], outside = [] } = {}] = [this.#aside, this.#hazards];
    const isRecent = aside !== undefined && performance.now() - aside.atMs < DATA_LIMITS.setAsideMs;
    return [
      ...(isRecent ? [ofSetAside(aside)] : []),
      ...mapped.slice(0, 1).map(ofMapped),
      ...outside.slice(0, 1).map(ofOutside),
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
      const advice = 'add --exclude if the program can lose this file';
      return this.#log.event('dataSlow', `${text}: ${advice}`);
    }
    if (type === 'markerIgnored') {
      const advice = 'stop this replica, put the files and the marker in place, and start it again';
      return this.#log.event(
        'dataMarkerIgnored',
        `${path} was deleted, because the folder is in use: ${advice}`,
      );
    }
    if (this.#hazards?.mapped.includes(path) || !this.#isNew(type, path)) return;
    if (!('bytes' in notice))
      return this.#log.event('dataNotCovered', `${path} ${GAPS[notice.type]}`);
    const advice =
      type === 'slowDatabase'
        ? 'add --sqlite-wal, which avoids that'
        : "add --exclude if the program can lose this file, but never for a database's log";
    const cost = `each change of ${path} takes a comparison of ${formatBytes(notice.bytes)}`;
    this.#log.event('dataSlow', `${cost}, for which answers wait: ${advice}`);
  }

  /** Undefined while the program does not run here. */
  onHazards(hazards: Hazards | undefined): void {
    // A Redis that starts or stops has no file open for a moment.
    const volatile = hazards?.volatile.filter((it) => this.#hazards?.volatile.includes(it)) ?? [];
    this.#hazards = hazards;
    const say = ({ what, advice }: Obstacle): void =>
      this.#log.event('dataNotCovered', `this replica ${what}: ${advice}`);
    for (const path of hazards?.mapped ?? []) if (this.#isNew('mapped', path)) say(ofMapped(path));
    for (const path of hazards?.outside ?? [])
      if (this.#isNew('outside', path)) say(ofOutside(path));
    for (const name of volatile) if (this.#isNew('volatile', name)) say(ofVolatile(name));
    for (const address of hazards?.exposed ?? []) {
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

const ofMapped = (path: string): Obstacle => ({
  name: 'dataNotCovered',
  what: `runs a program that can change ${path} through mapped memory, and a failover can lose or damage it`,
  advice: 'switch that off in the program, or add --exclude if the file is not needed',
});

/** Not a problem for `health`, because it may be only a cache. */
const ofVolatile = (name: string): Obstacle => ({
  name: 'dataNotCovered',
  what: `runs ${name} without an append-only file in a replicated folder, so a failover loses its writes`,
  advice:
    'unless it is a cache, give it "--appendonly yes --appendfsync always", and a --dir inside a --data folder. ' +
    'If it has data already, send it "CONFIG SET appendonly yes" first, or it starts empty',
});

const ofOutside = (path: string): Obstacle => ({
  name: 'dataNotCovered',
  what: `runs a program that has the database ${path} open, which is not replicated`,
  advice: 'add --data for its folder, and --exclude for what is not needed there',
});
