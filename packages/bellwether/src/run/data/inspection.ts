import { access } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import type { Follower } from '@bellwether/folder';
import type { Logger } from '../../common/log/logger.ts';
import { DATA_LIMITS } from '../limits.ts';
import type { Instance } from '../process/instance.ts';
import type { RunSettings } from '../settings.ts';
import { findHazards, type Hazards } from './hazards.ts';
import { findLinkOut, type LinkOut } from './outside.ts';
import type { ProgramData } from './program-data.ts';
import { refusalsOf } from './warnings.ts';

export interface InspectionParts {
  readonly data: ProgramData;
  readonly settings: RunSettings;
  readonly log: Logger;
  readonly instance: () => Instance | undefined;
}

/** A Redis that starts, stops or rewrites its log has no such file open for a moment. */
const REDIS_LOOKS = 10;
const INSPECT_MS_MAX = 10_000;

/** Looks for what the program does outside the gate, during one tenure. */
export class Inspection {
  readonly #parts: InspectionParts;
  readonly #startedMs = Date.now();
  /** A program may open its database only for a moment, so each counts for as long as it exists. */
  readonly #outside = new Set<string>();
  readonly #dueMs = { inspect: 0, scan: 0, links: 0 };
  #link: LinkOut | undefined;
  #isClosed = false;

  constructor(parts: InspectionParts) {
    this.#parts = parts;
  }

  /** Resolves with the reason why a program that is ready must get no clients, if there is one. */
  async admit(): Promise<string | undefined> {
    const [loss] = refusalsOf(await this.#inspect());
    return loss && `is refused, because it ${loss.what}: ${loss.advice}`;
  }

  /** Call it at short intervals. */
  look(follower: Follower): void {
    void this.#whenDue('inspect', INSPECT_MS_MAX, () => this.#inspect());
    void this.#whenDue('scan', Infinity, () => follower.scan(DATA_LIMITS.inspectMs / 2));
    void this.#whenDue('links', INSPECT_MS_MAX, () => this.#followLinks());
  }

  close(): void {
    this.#isClosed = true;
    this.#parts.data.warnings.onHazards(undefined);
  }

  /** Keeps a job below 1 % of the time. */
  async #whenDue(
    name: 'inspect' | 'scan' | 'links',
    restMsMax: number,
    job: () => Promise<unknown>,
  ) {
    const startedMs = performance.now();
    if (startedMs < this.#dueMs[name]) return;
    this.#dueMs[name] = Infinity;
    await job().catch((error: unknown) =>
      this.#parts.log.debug('cannot inspect the program', { error }),
    );
    const restMs = Math.max(DATA_LIMITS.inspectMs, 100 * (performance.now() - startedMs));
    this.#dueMs[name] = performance.now() + Math.min(restMs, restMsMax);
  }

  async #inspect(): Promise<Hazards> {
    let found = await this.#find();
    for (let looks = 1; found.volatile.length > 0 && looks < REDIS_LOOKS; looks++) {
      await delay(DATA_LIMITS.lookMs);
      found = await this.#find();
    }
    for (const path of found.outside) this.#outside.add(path);
    for (const path of this.#outside) await access(path).catch(() => this.#outside.delete(path));
    const hazards = { ...found, outside: [...this.#outside], link: this.#link };
    if (!this.#isClosed) this.#parts.data.warnings.onHazards(hazards);
    return hazards;
  }

  async #followLinks(): Promise<void> {
    const { replica, settings } = this.#parts.data;
    if (settings.isShared) return;
    this.#link = await findLinkOut(await replica.linksOut(), settings, replica, this.#startedMs);
  }

  #find(): Promise<Hazards> {
    const { data, settings, instance } = this.#parts;
    return findHazards(instance()?.pids() ?? [], settings, data.replica, this.#startedMs);
  }
}
