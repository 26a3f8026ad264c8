import type { ClusterError } from '@bellwether/cluster';
import type { Consensus } from '@bellwether/cluster/internal';
import { EMBEDDING_LIMITS, StateMachineService } from '@bellwether/cluster/testing';
import type { ServicePlace, SimulatedService } from '../application.ts';
import { DurableLedger, MemoryLedger, type Ledger } from './ledger.ts';
import type { LedgerFiles, LedgerWatch } from './ledger.ts';

const IO_MS_MAX = [1, 1, 30];

interface LedgerServiceOptions {
  readonly place: ServicePlace;
  readonly consensus: Consensus;
  readonly watch: LedgerWatch;
  /** Makes the state machine durable. */
  readonly files: LedgerFiles | undefined;
  readonly onFatal: (error: ClusterError) => void;
}

/** The library's service around a ledger. */
export class LedgerService
  extends StateMachineService<Uint8Array, unknown, never, unknown>
  implements SimulatedService
{
  readonly ledger: Ledger;

  constructor({ place, consensus, watch, files, onFatal }: LedgerServiceOptions) {
    const { thread, random } = place;
    const pause = (): Promise<void> =>
      new Promise((resolve) => thread.post(random.range(0, random.pick(IO_MS_MAX)), resolve));
    const stateMachine = files ? new DurableLedger(watch, files, pause) : new MemoryLedger(watch);
    const onEvent = (text: string): void => place.note(text);
    super({
      consensus,
      stateMachine,
      durable: files && { directory: files, selfRepair: true, onEvent },
      limits: EMBEDDING_LIMITS,
      leaseReads: false,
      onLeadership: () => undefined,
      onFatal,
      onSnapshotError: (error) => onEvent(error.message),
    });
    this.ledger = stateMachine;
  }

  digest(): string {
    return String(this.ledger.state);
  }
}
