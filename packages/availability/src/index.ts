export { CHAIN_STATES_MAX, exploreChain, meanTimesTo, stationaryDistribution } from './chain.ts';
export type { Chain, Transition } from './chain.ts';
export { mistakesIn, SPARES_MAX, validateScenario, VOTERS_MAX, ZONES_MAX } from './checks.ts';
export type { Mistake, ScenarioProblem } from './checks.ts';
export type { DataLoss } from './data-loss.ts';
export type { Distribution } from './distribution.ts';
export { meanEstimate, sampleQuantile, unavailabilityEstimate } from './estimate.ts';
export type { Cycle, Estimate } from './estimate.ts';
export {
  FAILURE_KINDS,
  failoverDistribution,
  failoverTerms,
  meanFailoverMs,
  PHASES,
  recoveryTerms,
} from './failover.ts';
export type { FailoverTerms, FailureKind, Phase } from './failover.ts';
export { grayPausesMs } from './gray-failures.ts';
export type { GrayFailureKind } from './gray-failures.ts';
export { downtimeMsPerYear, failureProbability, ninesOf, nodeUnavailability } from './poisson.ts';
export { placementOf } from './placement.ts';
export { CAUSES, predict } from './predict.ts';
export type { Cause, CauseOfDowntime, Prediction } from './predict.ts';
export {
  canFailOver,
  completeScenario,
  failureTolerance,
  isWitnessedPair,
  PROGRAM_DEFAULT,
  quorumOf,
  SCENARIO_DEFAULT,
  silenceBoundMs,
  withVoters,
  WITNESS_DEFAULT,
} from './scenario.ts';
export type {
  Disks,
  Failures,
  GrayFailures,
  KnownScenario,
  Machine,
  Maintenance,
  Members,
  PairScenario,
  ProgramFigures,
  Scenario,
  Stalls,
  Timing,
  WitnessFigures,
  ZoneMembers,
  Zones,
} from './scenario.ts';
export { textbookPrediction } from './textbook.ts';
export type { TextbookInput, TextbookPrediction } from './textbook.ts';
export { DAY_MS, HOUR_MS, MINUTE_MS, SECOND_MS, YEAR_MS } from './time.ts';
export { leversFor, withLever } from './levers.ts';
export type { Lever, LeverName } from './levers.ts';
