import { NO_NODE, type NodeId, type RaftNode } from '@bellwether/raft';
import type { OnEvent } from '../../shared/log-note.ts';
import { encodeMembers } from '../../shared/membership/members-codec.ts';
import type { Member, Members } from '../../shared/membership/members.ts';
import {
  hasReport,
  versionOf,
  withReport,
  type SelfReport,
} from '../../shared/membership/self-report.ts';
import { isZone } from '../../shared/membership/zones.ts';
import type { Transport } from '../../shared/transport/transport.ts';
import type { ZoneMessage } from '../../shared/wire/peer-message.ts';

interface Owner {
  readonly id: NodeId;
  readonly core: RaftNode;
  readonly transport: Transport;
}

/**
 * Records each node's zone and state machine version in the log, where they outlive the node and
 * the leader. A node repeats its report to the leader for as long as the member list differs. The
 * list keeps its version, so a membership change that is based on that version does not fail.
 */
export class SelfReports {
  readonly #owner: Owner;
  readonly #own: SelfReport;
  readonly #onEvent: OnEvent;
  /** Reports since the last check. */
  readonly #received = new Map<NodeId, SelfReport>();

  constructor(owner: Owner, own: SelfReport, onEvent: OnEvent) {
    this.#owner = owner;
    this.#own = own;
    this.#onEvent = onEvent;
  }

  /** True if the next check has something to send or to record. */
  isDue(current: Members | undefined): boolean {
    return this.#received.size > 0 || this.#isUnrecorded(current);
  }

  onMessage({ from, zone, stateMachineVersion }: ZoneMessage): void {
    if (zone !== '' && !isZone(zone)) return;
    this.#received.set(from, { zone: zone || undefined, stateMachineVersion });
  }

  /** Called every `LIMITS.membershipCheckTicks`. */
  check(current: Members | undefined): void {
    if (this.#isUnrecorded(current)) this.#send();
    if (current !== undefined) this.#record(current);
    this.#received.clear();
  }

  #isUnrecorded(current: Members | undefined): boolean {
    const { id, core } = this.#owner;
    const own = current?.members.find((member) => member.id === id);
    return own !== undefined && !hasReport(own, this.#own) && core.leaderId !== NO_NODE;
  }

  #send(): void {
    const { id: from, core, transport } = this.#owner;
    const { leaderId: to } = core;
    if (to === from) return void this.#received.set(from, this.#own);
    const { zone = '', stateMachineVersion } = this.#own;
    transport.send({ type: 'Zone', from, to, zone, stateMachineVersion });
  }

  /** The core refuses unless it leads and no other change is in progress. The node then resends. */
  #record(current: Members): void {
    if (this.#received.size === 0) return;
    const before = current.members;
    const members = before.map((it) => withReport(it, this.#received.get(it.id) ?? it));
    if (members.every((member, at) => member === before[at])) return;
    const { core } = this.#owner;
    const { voters, learners } = core.membership;
    const context = encodeMembers({ ...current, members }, core.membership.context);
    if (core.changeMembership({ voters, learners, context }).outcome !== 'accepted') return;
    members.forEach((member, at) => this.#log(before[at] as Member, member));
  }

  #log(before: Member, after: Member): void {
    const { id, zone } = after;
    if (zone !== before.zone) {
      const where = zone === undefined ? 'no zone' : `zone ${zone}`;
      this.#onEvent(`node ${id} is in ${where}`, { event: 'zoneRecorded', peer: id });
    }
    if (versionOf(after) !== versionOf(before)) {
      const text = `node ${id} runs version ${versionOf(after)} of the state machine`;
      this.#onEvent(text, { event: 'membersChanged', peer: id });
    }
  }
}
