/* Tells a start that works, as a migration does, from one that waits. */
import { PROCESS_LIMITS } from '../limits.ts';
import type { ProcessTable } from './process-table.ts';

/** USER_HZ is 100 on every architecture that Node.js runs on. */
const TICK_MS = 10;
/** A sample reads /proc, which would slow a start down if it followed each check. */
const SAMPLES_PER_WINDOW = 400;

export interface Work {
  readonly cpuMs: number;
  /** To files, pipes and sockets, which includes its log. */
  readonly writtenBytes: number;
  readonly readBytes: number;
}

/** The counters of a process include the children that it has reaped. */
export function workOf(table: ProcessTable, pids: readonly number[]): Work {
  const work = { cpuMs: 0, writtenBytes: 0, readBytes: 0 };
  for (const pid of pids) {
    const io = table.read(pid, 'io');
    const bytesOf = (name: string): number =>
      Number(new RegExp(`${name}: (\\d+)`).exec(io)?.[1] ?? 0);
    work.cpuMs += (table.statOf(pid)?.ticks ?? 0) * TICK_MS;
    work.writtenBytes += bytesOf('wchar') + bytesOf('write_bytes');
    work.readBytes += bytesOf('rchar') + bytesOf('read_bytes');
  }
  return work;
}

/** Notes when a program has last done more than the timers of an idle runtime do. */
export class WorkMeter {
  /** On the program's clock. */
  workedMs: number;
  readonly #program: { readonly work: Work; readonly nowMs: number };
  readonly #windowMs: number;
  #last: Work = { cpuMs: 0, writtenBytes: 0, readBytes: 0 };
  #sampledMs: number;
  /** Since `workedMs`, as a share of the least that counts. */
  #share = 0;

  /** @param windowMs the time within which a working program does that much */
  constructor(program: { readonly work: Work; readonly nowMs: number }, windowMs: number) {
    this.#program = program;
    this.#windowMs = windowMs;
    this.workedMs = this.#sampledMs = program.nowMs;
  }

  /** Counts the work since the latest sample. */
  count(): void {
    if (this.#program.nowMs - this.#sampledMs < this.#windowMs / SAMPLES_PER_WINDOW) return;
    const { workShare, workWrittenBytes, workReadBytes } = PROCESS_LIMITS;
    const before = this.#last;
    this.skip();
    const added = (name: keyof Work): number => Math.max(0, this.#last[name] - before[name]);
    this.#share += added('cpuMs') / (workShare * this.#windowMs);
    this.#share += added('writtenBytes') / workWrittenBytes + added('readBytes') / workReadBytes;
    if (this.#share >= 1) [this.workedMs, this.#share] = [this.#sampledMs, 0];
  }

  /** Leaves that work out. */
  skip(): void {
    [this.#last, this.#sampledMs] = [this.#program.work, this.#program.nowMs];
  }
}
