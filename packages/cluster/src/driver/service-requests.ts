import type { LogIndex } from '@bellwether/raft';
import type { PendingCommands } from '../forwarding/pending-commands.ts';
import type { ServiceRequest } from '../messages.ts';
import type { Repairs } from '../repair/repairs.ts';
import type { TransferOutcome } from '../service.ts';
import type { AdmissionQueue } from './admission-queue.ts';
import type { Delivery } from './delivery.ts';
import type { DriverHealth } from './health.ts';
import type { HoldRenewal } from './hold-renewal.ts';
import type { MembershipDuties } from './membership-duties.ts';
import type { PendingReads } from './pending-reads.ts';
import type { Restorer } from './restorer.ts';
import { sendServiceMessage } from './service-messages.ts';
import type { ServicePort } from './service-port.ts';
import type { SnapshotTaker } from './snapshot-taker.ts';
import type { Transfers } from './transfers.ts';
import type { LocalNode } from './local-node.ts';

interface Owner extends LocalNode {
  readonly membership: MembershipDuties;
  readonly health: DriverHealth;
  readonly snapshots: SnapshotTaker;
  readonly restorer: Restorer;
  readonly repairs: Repairs;
}

interface Parts {
  readonly service: ServicePort;
  readonly commands: PendingCommands;
  readonly admission: AdmissionQueue;
  readonly delivery: Delivery;
  readonly reads: PendingReads;
  readonly transfers: Transfers;
  readonly holds: HoldRenewal;
}

type TransferRequest = Extract<ServiceRequest, { readonly type: 'transferLeadership' }>;

/** Brings what the service asks for, and what it answers, to those who deal with it. */
export class ServiceRequests {
  readonly #owner: Owner;
  readonly #parts: Parts;

  constructor(owner: Owner, parts: Parts) {
    this.#owner = owner;
    this.#parts = parts;
  }

  take(request: ServiceRequest): void {
    const { membership, health, snapshots, restorer } = this.#owner;
    const { service, admission, commands, reads } = this.#parts;
    switch (request.type) {
      case 'commands':
        return commands.add(request.batch);
      case 'applied':
        return this.#onApplied(request.index);
      case 'readIndex':
        return reads.add(request);
      case 'serviceMessage':
        return sendServiceMessage(this.#owner, service, request.to, request.bytes);
      case 'transferLeadership':
        return this.#transfer(request);
      case 'changeMembers':
        return membership.onWanted(request.requestId, request.change);
      case 'answer':
        return health.onServiceAnswer();
      case 'snapshotBegan':
        return snapshots.onBegan(request.index, admission.timeMs);
      case 'snapshotChunk':
        return snapshots.onChunk(request.chunk);
      case 'snapshotFailed':
        return snapshots.fail(new Error(request.reason));
      case 'renewHold':
        return this.#parts.holds.onRequest(request.request);
      case 'rebuild':
        return this.#owner.repairs.onOutvoted(request);
      case 'chunkRestored':
        return restorer.onChunkRestored();
      default:
        return request satisfies never;
    }
  }

  #transfer({ requestId, target, whenUnfit }: TransferRequest): void {
    const { service, transfers } = this.#parts;
    const onOutcome = (outcome: TransferOutcome): void => {
      service.post({ type: 'transferOutcome', requestId, outcome });
    };
    transfers.add({ target, whenUnfit, onOutcome });
  }

  #onApplied(index: LogIndex): void {
    this.#owner.core.onApplied(index);
    this.#parts.delivery.onApplied(index);
    this.#owner.snapshots.onProgress();
  }
}
