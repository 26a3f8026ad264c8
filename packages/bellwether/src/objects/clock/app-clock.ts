import { realTime } from '@bellwether/basics';
import { Alarm } from '@bellwether/client/internal';
import { ClusterError } from '@bellwether/cluster';
import type { AppContext } from '../context.ts';
import { CLOCK_WITNESSES_MAX } from '../limits.ts';
import type { AppMember, AppMembers } from '../members.ts';
import { ClockExchange, type Survey } from './clock-exchange.ts';
import { agree, type Reading, vote } from './vote.ts';

/** The wait between two comparisons starts at this, and doubles. */
const RETRY_MS = 500;
/** Its limit, by the last result. The local clock is checked for a jump at the shortest of them. */
const INTERVAL_MS = { outvoted: 5_000, disputed: 60_000, agreed: 300_000 } as const;
/** A replica that is left alone keeps the time for this long, because the others may return. */
const ALONE_MS = 60_000;
const REPORT_MS = 60_000;

export interface AppClockOptions {
  readonly members: Pick<AppMembers, 'list'> & {
    on(event: 'join' | 'leave', listener: (member: AppMember) => void): unknown;
  };
  /** External servers have a vote. An embedded server only has the time of its first leader. */
  readonly hasServers: boolean;
}

/**
 * The time of cron jobs, map entries and rate limits: the local wall clock while most replicas
 * agree with it, and otherwise their time, continued with the local monotonic clock.
 */
export class AppClock {
  readonly #context: AppContext;
  readonly #options: AppClockOptions;
  readonly #exchange: ClockExchange;
  readonly #alarm = new Alarm();
  readonly #closed = new AbortController();
  /** The application's time minus the monotonic time. Undefined before the first comparison. */
  #agreedOffsetMs: number | undefined;
  /** The local wall clock's offset when it last jumped or was compared. */
  #localOffsetMs: number;
  #retryMs = RETRY_MS;
  /** This and the following are monotonic times. */
  #dueMs = Infinity;
  #leftMs = -Infinity;
  #reportedMs = -Infinity;

  private constructor(context: AppContext, options: AppClockOptions) {
    this.#context = context;
    this.#options = options;
    this.#exchange = new ClockExchange(context);
    this.#localOffsetMs = this.#readOffset();
    options.members.on('join', () => this.#isWitness && this.#compareSoon());
    options.members.on('leave', ({ isSelf }) => isSelf || (this.#leftMs = this.#monotonicMs));
    context.onClose(() => this.#closed.abort());
  }

  /** Resolves after the first comparison. */
  static async start(context: AppContext, options: AppClockOptions): Promise<AppClock> {
    const clock = new AppClock(context, options);
    clock.#answer().catch((error: unknown) => clock.#report(error));
    await clock.#exchange.ready;
    await clock.#compare();
    void clock.#keepComparing();
    return clock;
  }

  /** In ms since 1970. A jump of the local clock has no effect until it has been compared. */
  readonly wallMs = (): number => {
    const localMs = this.#context.client.runtime.wallMs();
    const monotonicMs = this.#monotonicMs;
    const agreedMs = Math.round(monotonicMs + (this.#agreedOffsetMs ?? this.#localOffsetMs));
    this.#checkForJump(localMs - monotonicMs);
    return agree(localMs, agreedMs) ? localMs : agreedMs;
  };

  get #monotonicMs(): number {
    return this.#context.client.runtime.nowMs();
  }

  get #isOver(): boolean {
    return this.#closed.signal.aborted || this.#context.client.state === 'closed';
  }

  /** The replicas whose clocks vote: the oldest of each machine first. */
  get #witnesses(): readonly AppMember[] {
    const all = this.#options.members.list();
    const names = new Set<string>();
    const first = all.filter(({ name }) => !names.has(name) && names.add(name));
    return [...new Set([...first, ...all])].slice(0, CLOCK_WITNESSES_MAX);
  }

  get #isWitness(): boolean {
    return this.#witnesses.some(({ isSelf }) => isSelf);
  }

  #readOffset(): number {
    return this.#context.client.runtime.wallMs() - this.#monotonicMs;
  }

  #answer(): Promise<void> {
    return this.#exchange.answer(() => {
      if (!this.#isWitness) return undefined;
      const agreedMs = this.#agreedOffsetMs === undefined ? undefined : this.wallMs();
      return { wallMs: this.#context.client.runtime.wallMs(), agreedMs };
    });
  }

  #checkForJump(offsetMs: number): void {
    if (agree(offsetMs, this.#localOffsetMs)) return;
    this.#localOffsetMs = offsetMs;
    this.#compareSoon();
  }

  #compareSoon(): void {
    this.#dueMs = -Infinity;
    this.#retryMs = RETRY_MS;
    this.#alarm.ring();
  }

  #compareWithin(delayMs: number): void {
    this.#dueMs = Math.min(this.#dueMs, this.#monotonicMs + delayMs);
  }

  async #keepComparing(): Promise<void> {
    while (!this.#isOver) {
      this.#checkForJump(this.#readOffset());
      const waitMs = Math.ceil(Math.min(this.#dueMs - this.#monotonicMs, INTERVAL_MS.outvoted));
      if (waitMs <= 0) {
        await this.#compare();
        continue;
      }
      const timer = realTime.setTimeout(this.#alarm.ring, waitMs).unref();
      await this.#alarm.wait(this.#closed.signal);
      realTime.clearTimeout(timer);
    }
  }

  async #compare(): Promise<void> {
    const witnesses = this.#witnesses;
    const others = witnesses.filter(({ isSelf }) => !isSelf);
    const expectedMs = this.#agreedOffsetMs ?? this.#readOffset();
    let result: keyof typeof INTERVAL_MS = 'disputed';
    this.#dueMs = Infinity;
    try {
      const survey = await this.#exchange.ask(others, expectedMs, this.#closed.signal);
      result = this.#decide(witnesses, survey);
    } catch (error) {
      this.#report(error);
    }
    const limitMs = INTERVAL_MS[result];
    this.#compareWithin(result === 'agreed' ? limitMs : Math.min(this.#retryMs, limitMs));
    this.#retryMs = result === 'agreed' ? RETRY_MS : Math.min(2 * this.#retryMs, limitMs);
  }

  #decide(witnesses: readonly AppMember[], survey: Survey): keyof typeof INTERVAL_MS {
    const { answers, logOffsetMs } = survey;
    const beforeMs = this.#agreedOffsetMs;
    const localMs = this.#readOffset();
    const isAnyMissing = witnesses.some(({ id, isSelf }) => !isSelf && !answers.has(id));
    const isLeftAlone = answers.size === 0 && this.#monotonicMs - this.#leftMs < ALONE_MS;
    // The oldest replica's time, so that all break a tie in the same way.
    const establishedMs =
      witnesses
        .map(({ id, isSelf }) => (isSelf ? beforeMs : answers.get(id)?.agreedOffsetMs))
        .find((offsetMs) => offsetMs !== undefined) ??
      beforeMs ??
      // The log may still have the time of a clock that was corrected. The earlier deletes nothing.
      (witnesses.some(({ isSelf }) => !isSelf) ? Math.min(logOffsetMs, localMs) : localMs);
    const readings = [{ name: this.#context.replica.name, offsetMs: localMs }, ...answers.values()];
    if (this.#options.hasServers) readings.push({ name: 'the servers', offsetMs: logOffsetMs });
    // Absent replicas keep a single clock from changing the time, but do not outvote several.
    const isUnconfirmed = (isAnyMissing || isLeftAlone) && readings.length === 1;
    const votes = this.#context.replica.isScript && answers.size > 0 ? readings.slice(1) : readings;
    const agreedMs = isUnconfirmed ? establishedMs : vote(votes, establishedMs);
    this.#agreedOffsetMs = agreedMs;
    this.#localOffsetMs = localMs;
    // Without an answer, the log is the only sign that the local clock may be behind.
    if (isUnconfirmed && isAnyMissing)
      readings.push({ name: 'the cluster', offsetMs: logOffsetMs });
    const wrong = readings.filter(({ offsetMs }) => !agree(offsetMs, agreedMs));
    // The program cannot listen yet during the first comparison, and the second follows soon.
    if (beforeMs !== undefined) this.#reportClocks(wrong, agreedMs, beforeMs);
    if (!agree(localMs, agreedMs)) return 'outvoted';
    return wrong.length > 0 || isAnyMissing ? 'disputed' : 'agreed';
  }

  #reportClocks(wrong: readonly Reading[], agreedMs: number, beforeMs: number): void {
    const problems = wrong.map(({ name, offsetMs }) => {
      const side = offsetMs > agreedMs ? 'ahead of' : 'behind';
      return `the clock of ${name} is ${seconds(offsetMs - agreedMs)} ${side} the application's time`;
    });
    if (!agree(agreedMs, beforeMs)) {
      const direction = agreedMs > beforeMs ? 'forward' : 'back';
      problems.push(
        `the application's time has moved ${direction} by ${seconds(agreedMs - beforeMs)}`,
      );
    } else if (wrong.length === 0 || this.#monotonicMs - this.#reportedMs < REPORT_MS) {
      return;
    }
    this.#reportedMs = this.#monotonicMs;
    const message = `${[...new Set(problems)].join('; ')}: synchronize all clocks, such as with NTP`;
    this.#report(new ClusterError('CLOCK_SKEW', message));
  }

  #report(error: unknown): void {
    if (!this.#isOver) this.#context.reportError(error, 'clock');
  }
}

function seconds(differenceMs: number): string {
  return `${Math.round(Math.abs(differenceMs) / 1000)} s`;
}
