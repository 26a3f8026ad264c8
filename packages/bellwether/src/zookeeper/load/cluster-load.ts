import { realTime } from '@bellwether/basics';
import { serverIdOf } from '../../common/server-id.ts';
import { MessageKind } from '../../node/peer-messages.ts';
import { PeerQuery } from '../../node/peer-query.ts';
import type { Inspection } from '../reports/inspection.ts';
import { REPORT_LIMITS } from '../reports/limits.ts';
import { LOAD_LIMITS } from './limits.ts';
import { LoadHistory, type LoadRows, type LoadSpan, stepMsOf } from './load-history.ts';
import { LOAD_FIELDS } from './load-meter.ts';

export interface ClusterLoadReport {
  readonly fields: readonly string[];
  readonly stepMs: number;
  /** The last row of each node is its current one. `rows` is null if the node did not answer. */
  readonly nodes: readonly { readonly node: number; readonly rows: LoadRows['rows'] | null }[];
}

/** The load of a group on all its nodes. A node starts sampling when it is first asked. */
export class ClusterLoad {
  readonly #inspection: Inspection;
  readonly #query: PeerQuery<{ readonly span: LoadSpan }, LoadRows>;
  #history: LoadHistory | undefined;
  #unused: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(inspection: Inspection) {
    const kinds = { question: MessageKind.loadQuestion, answer: MessageKind.loadAnswer };
    this.#inspection = inspection;
    this.#query = new PeerQuery(inspection.replica, kinds, ({ span }) => this.local().rows(span));
  }

  /** This node's history. */
  local(): LoadHistory {
    const history = (this.#history ??= new LoadHistory(this.#inspection, realTime.nowMs));
    if (this.#isClosed) this.#stop();
    else if (this.#inspection.settings.groupName !== undefined) {
      this.#unused ??= realTime.setTimeout(() => this.#stop(), LOAD_LIMITS.unusedMsMax).unref();
      this.#unused.refresh();
    }
    return history;
  }

  async report(span: LoadSpan): Promise<ClusterLoadReport> {
    const nodes = await Promise.all(
      this.#inspection.members.map(async ({ id }) => {
        const answer = await this.#query.ask(id, { span }, REPORT_LIMITS.peerMsMax);
        return { node: serverIdOf(id), rows: answer?.rows ?? null };
      }),
    );
    return { fields: LOAD_FIELDS, stepMs: stepMsOf(span), nodes };
  }

  close(): void {
    this.#isClosed = true;
    this.#stop();
  }

  #stop(): void {
    this.#history?.close();
    realTime.clearTimeout(this.#unused);
    this.#history = undefined;
    this.#unused = undefined;
  }
}
