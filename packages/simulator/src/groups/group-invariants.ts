import type { ConsensusDriver } from '@bellwether/cluster/testing';
import type { Membership } from '@bellwether/raft';
import { Invariants } from '../invariants/invariants.ts';
import type { ProcessId } from '../node/observer.ts';

/** Also remembers a group's voters, which may lose every record of it. */
export class GroupInvariants extends Invariants {
  committedMembership: Membership | undefined;
  #membershipIndex = 0;

  override onEvent(process: ProcessId, driver: ConsensusDriver): void {
    super.onEvent(process, driver);
    const { membership, membershipIndex, commitIndex } = driver.core;
    if (membershipIndex <= this.#membershipIndex || membershipIndex > commitIndex) return;
    this.committedMembership = membership;
    this.#membershipIndex = membershipIndex;
  }
}
