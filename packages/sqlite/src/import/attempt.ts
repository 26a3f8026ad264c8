import { createReadStream, statSync } from 'node:fs';
import { type CallOptions, isClusterError } from '@bellwether/cluster';
import { removeDatabase } from '../files/journals.ts';
import { FILE_LIMITS, NODE_LIMITS } from '../limits.ts';
import type { ImportStep } from '../machine/commands.ts';
import { ignore, pause, untimed } from '../replica.ts';
import { type Reporting, reportTenths } from './progress.ts';

/** Resolves to the attempt that the step has advanced, or to undefined if it was refused. */
export type ProposeStep = (step: ImportStep, options: CallOptions) => Promise<unknown>;

/** One attempt to send a file through the log. It ends early if another one takes over. */
export class Attempt {
  readonly #proposeStep: ProposeStep;
  readonly #reporting: Reporting;

  constructor(proposeStep: ProposeStep, reporting: Reporting) {
    this.#proposeStep = proposeStep;
    this.#reporting = reporting;
  }

  /**
   * @param write creates `copy`, the file to send
   * @returns true if the file is known to have arrived
   */
  async run(begin: ImportStep, copy: string, write: () => Promise<void>): Promise<boolean> {
    const attempt = await this.#propose(begin);
    if (attempt === undefined) return false;
    const ended = new AbortController();
    void this.#sendHeartbeats(attempt, ended.signal);
    let hasArrived = false;
    try {
      await write();
      return (hasArrived = await this.#send(attempt, copy));
    } finally {
      ended.abort();
      // Lets another attempt begin at once.
      const cancel = { kind: 'import', step: 'cancel', attempt } as const;
      const timeoutMs = NODE_LIMITS.importHeartbeatMs;
      if (!hasArrived) await this.#proposeStep(cancel, { timeoutMs }).catch(ignore);
      await removeDatabase(copy);
    }
  }

  async #send(attempt: number, copy: string): Promise<boolean> {
    const report = reportTenths('sent', statSync(copy).size, this.#reporting.log);
    const inFlight: Promise<number | undefined>[] = [];
    let at = 0;
    const chunks = createReadStream(copy, { highWaterMark: FILE_LIMITS.chunkBytesMax });
    for await (const bytes of chunks as AsyncIterable<Buffer>) {
      const isFull = inFlight.length >= NODE_LIMITS.importChunksInFlight;
      if (isFull && (await inFlight.shift()) === undefined) return false;
      const sent = this.#propose({ kind: 'import', step: 'chunk', attempt, at, bytes });
      sent.catch(ignore);
      inFlight.push(sent);
      report((at += bytes.length));
    }
    await Promise.all(inFlight);
    await removeDatabase(copy);
    return (await this.#propose({ kind: 'import', step: 'finish', attempt, at })) !== undefined;
  }

  async #sendHeartbeats(attempt: number, ended: AbortSignal): Promise<void> {
    for (;;) {
      await pause(NODE_LIMITS.importHeartbeatMs, ended);
      if (ended.aborted) return;
      await this.#propose({ kind: 'import', step: 'heartbeat', attempt }).catch(ignore);
    }
  }

  /** @returns the attempt, or undefined if the step was refused or its result is unknown */
  async #propose(step: ImportStep): Promise<number | undefined> {
    try {
      return (await this.#proposeStep(step, untimed(this.#reporting.signal))) as number | undefined;
    } catch (error) {
      if (isClusterError(error, 'OUTCOME_UNKNOWN')) return undefined;
      throw error;
    }
  }
}
