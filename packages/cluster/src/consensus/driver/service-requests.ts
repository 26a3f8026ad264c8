import { type LogIndex, NO_NODE, type NodeId, recallCommit, skipTerms } from '@bellwether/raft';
import type { Departure } from '../../shared/failover/failover.ts';
import type { PendingCommands } from '../forwarding/pending-commands.ts';
import type { History } from '../history/history.ts';
import type { Leases } from '../leases/leases.ts';
import type { ServiceRequest } from '../../shared/messages.ts';
import type { Repairs } from '../repair/repairs.ts';
import type { TransferOutcome } from '../../shared/service.ts';
import type { AdmissionQueue } from './admission-queue.ts';
import type { Delivery } from './delivery.ts';
import type { DriverFailureDetector } from './failure-detector.ts';
import type { HoldRenewal } from './hold-renewal.ts';
import type { MembershipDuties } from './membership-duties.ts';
import type { PendingReads } from './pending-reads.ts';
import type { Restorer } from './restorer.ts';
import type { ServicePort } from './service-port.ts';
import type { SnapshotTaker } from './snapshot-taker.ts';
import type { Transfers } from './transfers.ts';
import type { LocalNode } from './local-node.ts';
import { allVoters, participants } from '../../shared/membership/members.ts';
import type { NodeWitness } from '../witness/node-witness.ts';

interface Owner extends LocalNode {
  readonly membership: MembershipDuties;
  readonly health: DriverFailureDetector;
  readonly snapshots: SnapshotTaker;
  readonly restorer: Restorer;
  readonly history: History;
  readonly repairs: Repairs;
  readonly leases: Leases;
  readonly witness: NodeWitness;
  readonly takeovers: { onChange(): void };
  onDeparture(departure: Departure): void;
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

/** Dispatches the service's requests and replies to the parts of the driver. */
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
      case 'stopping':
        return this.#owner.onDeparture(request.departure);
      case 'changeMembers':
        return membership.onChangeRequest(request.requestId, request.change);
      case 'answer':
        return health.onServiceAnswer();
      case 'snapshotBegan':
        return snapshots.onBegan(request.id, request.index, admission.timeMs);
      case 'snapshotChunk':
        return snapshots.onChunk(request.chunk);
      case 'snapshotFailed':
        // The leader's next commit may need the follower that waits for this snapshot.
        recallCommit(this.#owner.core, request.storedIndex ?? 0);
        return snapshots.onServiceFailed(request.id, request.reason);
      case 'renewHold':
        return this.#parts.holds.onRequest(request.request);
      case 'renewLease':
        return this.#owner.leases.own.onRequest(request.request);
      case 'witness':
        this.#owner.takeovers.onChange();
        return this.#owner.witness.onView(request.view);
      case 'suspend':
        return this.#owner.witness.setSuspended(request.isSuspended);
      case 'skipTerms':
        return skipTerms(this.#owner.core, request.term);
      case 'deferDiskRecords':
        return this.#owner.history.deferDiskRecords(request.isDeferred);
      case 'rebuild':
        return this.#owner.repairs.onRebuildRequest(request);
      case 'takeFullSnapshot':
        return snapshots.whenSendable(() => snapshots.checkpoints?.onCopyUsed());
      case 'stateReport':
        return restorer.onStateReport(request.problem);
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

/**
 * Sends a service's message to the leader, all peers or one node. Dropped if there is no leader.
 * A learner's neighbours are the voters, and a voter's are all peers.
 */
function sendServiceMessage(
  owner: LocalNode,
  service: ServicePort,
  whom: 'leader' | 'peers' | 'neighbours' | NodeId,
  bytes: Uint8Array,
): void {
  const { leaderId, membership } = owner.core;
  if (whom !== 'peers' && whom !== 'neighbours') {
    const to = whom === 'leader' ? leaderId : whom;
    if (to === owner.id) service.post({ type: 'message', from: to, bytes: new Uint8Array(bytes) });
    else if (to !== NO_NODE) send(owner, to, bytes);
    return;
  }
  const isLimited = whom === 'neighbours' && membership.learners.includes(owner.id);
  for (const to of isLimited ? allVoters(membership) : participants(membership)) {
    if (to !== owner.id) send(owner, to, bytes);
  }
}

function send({ id: from, transport }: LocalNode, to: NodeId, bytes: Uint8Array): void {
  transport.send({ type: 'ServiceMessage', from, to, bytes });
}
