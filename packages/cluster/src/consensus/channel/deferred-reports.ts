import { LIMITS } from '../../shared/limits.ts';
import type { ToService } from '../../shared/messages.ts';

/** A message that only feeds the service's log and reports, so it can be delayed. */
export type ReportItem = Extract<ToService, { readonly type: 'event' | 'failover' }>;

/**
 * Delays and batches reports to the service. A failover produces many, and each would take CPU time
 * on both sides just when peers and clients are waiting.
 */
export class DeferredReports {
  readonly #post: (message: ToService) => void;
  readonly #status: () => ToService;
  #items: ReportItem[] = [];
  #isStatusDue = false;
  #timer: NodeJS.Timeout | undefined;

  /**
   * @param post sends to the service
   * @param status builds the current status message
   */
  constructor(post: (message: ToService) => void, status: () => ToService) {
    this.#post = post;
    this.#status = status;
  }

  add(item: ReportItem): void {
    this.#items.push(item);
    this.#plan();
  }

  /** The status has changed. */
  addStatus(): void {
    this.#isStatusDue = true;
    this.#plan();
  }

  /** Sends the status now, behind the pending reports, which may explain it. */
  sendStatus(): void {
    this.#isStatusDue = true;
    this.flush();
  }

  /** Sends the pending reports now. */
  flush(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const items = this.#items;
    this.#items = [];
    for (const item of items) this.#post(item);
    if (this.#isStatusDue) this.#post(this.#status());
    this.#isStatusDue = false;
  }

  #plan(): void {
    this.#timer ??= setTimeout(() => this.flush(), LIMITS.reportDelayMs);
  }
}
