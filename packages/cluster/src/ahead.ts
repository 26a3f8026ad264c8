/**
 * Starts a node's consensus process early. Imports almost nothing, so that it loads fast.
 *
 * @packageDocumentation
 * @internal
 */

export { startConsensusAhead } from './service/channel/consensus-child.ts';
