import type { RaftNode } from '@bellwether/raft';
import type { ForwardCommands, PeerMessage } from '../wire/peer-message.ts';
import type { MembershipDuties } from './membership-duties.ts';
import type { ServicePort } from './service-port.ts';

/** Brings a peer's message to the part that it is for. */
export function takeMessage(
  { core, membership }: { readonly core: RaftNode; readonly membership: MembershipDuties },
  service: ServicePort,
  message: Exclude<PeerMessage, ForwardCommands>,
): void {
  const { from } = message;
  switch (message.type) {
    case 'ServiceMessage':
      return service.post({ type: 'message', from, bytes: new Uint8Array(message.bytes) });
    case 'MembersMessage':
      return membership.onMessage(from, message.bytes);
    case 'Zone':
      return membership.reports.onMessage(message);
    // Other parts have seen these.
    case 'History':
    case 'Vitals':
    case 'Groups':
      return;
    default:
      return core.step(message);
  }
}
