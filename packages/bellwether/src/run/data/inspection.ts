import type { Follower } from '@bellwether/folder';
import type { Logger } from '../../common/log/logger.ts';
import { DATA_LIMITS } from '../limits.ts';
import type { Instance } from '../process/instance.ts';
import type { RunSettings } from '../settings.ts';
import { findHazards } from './hazards.ts';
import type { ProgramData } from './program-data.ts';

export interface InspectionParts {
  readonly data: ProgramData;
  readonly settings: RunSettings;
  readonly log: Logger;
  readonly instance: () => Instance | undefined;
}

/** Looks for what the program does outside the gate, during one tenure. */
export class Inspection {
  readonly #parts: InspectionParts;
  #dueMs = Infinity;
  #isClosed = false;

  constructor(parts: InspectionParts) {
    this.#parts = parts;
  }

  /** Resolves with the reason why a program that is ready must get no clients, if there is one. */
  async admit(): Promise<string | undefined> {
    this.#dueMs = 0;
    return Promise.resolve(undefined);
  }

  /** Call it at short intervals. */
  look(follower: Follower): void {
    if (performance.now() >= this.#dueMs) void this.#inspectInTurn(follower);
  }

  close(): void {
    this.#isClosed = true;
    this.#parts.data.warnings.onHazards(undefined);
  }

  async #inspectInTurn(follower: Follower): Promise<void> {
    const startedMs = performance.now();
    this.#dueMs = Infinity;
    await this.#inspect(follower).catch((error: unknown) =>
      this.#parts.log.debug('cannot inspect the program', { error }),
    );
    const nowMs = performance.now();
    this.#dueMs = nowMs + Math.max(DATA_LIMITS.inspectMs, 100 * (nowMs - startedMs));
  }

  async #inspect(follower: Follower): Promise<void> {
    const { data, settings, instance } = this.#parts;
    const ports = data.settings.isShared ? [] : settings.ports.map(({ target }) => target);
    const hazards = await findHazards(instance()?.pids() ?? [], ports, data.replica);
    await follower.scan(DATA_LIMITS.inspectMs / 2);
    if (!this.#isClosed) data.warnings.onHazards(hazards);
  }
}
