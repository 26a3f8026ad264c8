import type { Entry } from '@bellwether/raft';
import type { ToService } from '../../shared/messages.ts';

/** The service as the driver sees it. Everything arrives in the order of the calls. */
export interface ServicePort {
  /** Delivers consecutive committed entries. Answered by `applied` with the last index. */
  deliver(entries: readonly Entry[]): void;
  /**
   * Sends any other message. It must not be modified afterwards, or hold a view of a larger buffer.
   */
  post(message: ToService): void;
}
