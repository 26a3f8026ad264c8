/** Discovery and automatic membership, for the other packages. */
export type { Address, Announcement, ProbeResult } from './announcement.ts';
export { presentAtBootstrap } from './bootstrap.ts';
export {
  DiscoveredNode,
  type DiscoveredNodeOptions,
  type NodeSetup,
  type RunningNode,
} from './discovered-node.ts';
export { isOneOfSeveral } from './discovery.ts';
export type * from './environment.ts';
export { Formation } from './formation.ts';
export { hasBootstrapped } from './standing.ts';
export { FORMATION_LIMITS } from './limits.ts';
export { failuresTolerated, votersNeeded } from './redundancy.ts';
export { lookUpSharedName } from './shadowed-name.ts';
export { hasLeft, reachesMajority } from './standing.ts';
export type { GroupVoters } from './copies.ts';
export { APPLICATION_FILE } from './stored-replicas.ts';
export { addressText, discoveryAddress } from './announcement.ts';
export { greetAsScript } from './discovery-port.ts';
export { type Discovery, parseDiscovery } from './discovery.ts';
export { forLocalReplica } from './local-application.ts';
export { needsLocalSecret, withLocalSecret } from './local-secret.ts';
export { lookUpDiscovery } from './listing.ts';
export type * from './scripts.ts';
export { checkRenewal } from '../../shared/transport/key-material.ts';
export { expectedReplicasOf } from './formation-settings.ts';
