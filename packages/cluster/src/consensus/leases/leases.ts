import type { NodeId } from '@bellwether/raft';
import type { ServicePort } from '../driver/service-port.ts';
import { processNowMs } from '../../shared/leader-hold.ts';
import type { LeaseMessage, VitalsMessage } from '../../shared/wire/peer-message.ts';
import { LeaseGrants } from './lease-grants.ts';
import { LeaseHolder, type LeasingNode } from './lease-holder.ts';

/** A node's own lease, and those that it grants. Both are idle unless a service requests one. */
export class Leases {
  readonly own: LeaseHolder;
  readonly #grants: LeaseGrants;

  constructor(owner: LeasingNode, service: Pick<ServicePort, 'post'>, nowMs = processNowMs) {
    this.own = new LeaseHolder(owner, service, nowMs);
    this.#grants = new LeaseGrants(owner, service, nowMs);
  }

  tick(): void {
    this.own.tick();
    this.#grants.tick(this.own);
  }

  /** Call this before the core's messages are sent: one of them may give others a majority. */
  checkMembership(): void {
    this.own.checkMembership();
    this.#grants.checkMembership();
  }

  onDisconnected(peer: NodeId): void {
    this.own.onDisconnected(peer);
    this.#grants.onDisconnected(peer);
  }

  onMessage(message: LeaseMessage | VitalsMessage): void {
    switch (message.type) {
      case 'Vitals':
        return this.own.onVitals(message);
      case 'LeaseGrant':
        return this.own.onGrant(message);
      case 'LeaseRenewal':
        return this.#grants.onRenewal(message);
      case 'LeaseQuery':
        return this.#grants.onQuery(message);
      case 'LeaseReport':
        return this.#grants.onReport(message);
      default:
        return message satisfies never;
    }
  }
}
