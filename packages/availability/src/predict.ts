import { meanTimesTo, stationaryDistribution } from './chain.ts';
import { type ClusterModel, majorityModel } from './cluster-chain.ts';
import { type DataLoss, meanTimesToDataLoss } from './data-loss.ts';
import { FAILURE_KINDS, type FailureKind, meanFailoverMs, recoveryTerms } from './failover.ts';
import { grayPausesMs } from './gray-failures.ts';
import { pairModel } from './pair-chain.ts';
import { downtimeMsPerYear, ninesOf } from './poisson.ts';
import { coldStartMs, programStallMs, resumeMs, SUPERVISOR } from './program.ts';
import {
  canFailOver,
  completeScenario,
  failureTolerance,
  isWitnessedPair,
  quorumOf,
} from './scenario.ts';
import type { KnownScenario, ProgramFigures, Scenario } from './scenario.ts';
import { stallCost } from './stalls.ts';
import { YEAR_MS } from './time.ts';

/**
 * The causes of downtime: all nodes fail together, the quorum is lost, the leader is replaced, or
 * a link is bypassed. A program also starts again after an outage, and after its own crash.
 */
export const CAUSES = [
  'common',
  'quorumLoss',
  'crash',
  'silence',
  'zone',
  'handover',
  'stall',
  'cutLink',
  'oneWay',
  'resume',
  'programCrash',
] as const;
/** One of `CAUSES`. */
export type Cause = (typeof CAUSES)[number];

/** The downtime due to one cause. */
export interface CauseOfDowntime {
  readonly cause: Cause;
  /** Occurrences in a year of 365.25 days. */
  readonly perYear: number;
  /** Mean duration of one occurrence, ms. */
  readonly meanMs: number;
  readonly downtimeMsPerYear: number;
  /** Fraction of the total downtime; 0 if there is none. */
  readonly share: number;
}

/** The predicted availability of a scenario. */
export interface Prediction {
  readonly voters: number;
  readonly quorum: number;
  /** Number of voters that may be down. */
  readonly failureTolerance: number;
  /** Fraction of time in which a write or request through a running node is not answered. */
  readonly unavailability: number;
  readonly availability: number;
  readonly nines: number;
  readonly downtimeMsPerYear: number;
  /** In the order of CAUSES, omitting those that cannot occur. */
  readonly causes: readonly CauseOfDowntime[];
  /** Mean recovery time for each kind of failure, ms; undefined if none is tolerated. */
  readonly recoveryMs: Readonly<Record<FailureKind, number>> | undefined;
  /** Measured from the healthy state, ms. */
  readonly meanTimeToQuorumLossMs: number;
  readonly meanTimeToDataLoss: DataLoss;
  /** Fraction of time in which all nodes are down, so that even stale reads fail. */
  readonly allNodesDown: number;
  /** With two voters and a witness: the time in which only one has the latest writes. */
  readonly oneCopyMsPerYear?: number;
}

/** Results from the Markov chain: fractions of time, and rates per ms. */
interface ChainFigures {
  /** Fraction of time in which a common cause has stopped all nodes. */
  readonly stopped: number;
  /** Fraction of time without a majority for any other reason. */
  readonly lost: number;
  readonly allNodesDown: number;
  readonly oneCopy: number;
  readonly quorumLossesPerMs: number;
  readonly leaderLossesPerMs: Readonly<Record<'node' | 'zone' | 'maintenance', number>>;
  readonly meanTimeToQuorumLossMs: number;
}

interface Interruption {
  readonly cause: Cause;
  readonly perMs: number;
  readonly meanMs: number;
}

/**
 * Predicts a cluster's availability. Quorum losses happen over days and failovers in milliseconds,
 * so the two are solved separately.
 *
 * @param known the cluster's known parameters; the rest are taken from SCENARIO_DEFAULT
 */
export function predict(known: KnownScenario = {}): Prediction {
  const scenario = completeScenario(known);
  const isPair = isWitnessedPair(scenario);
  const figures = isPair ? solve(pairModel(scenario)) : solve(majorityModel(scenario));
  const { voters } = scenario.members;
  const interruptions = scenario.program
    ? programInterruptions(scenario, scenario.program, figures)
    : interruptionsOf(scenario, figures);
  // Renewal reward (Ross, 7.4): up for 1 / rate, then down for as long as a failover takes.
  const noQuorum = figures.stopped + figures.lost;
  const withQuorum = 1 - noQuorum;
  const load =
    interruptions.reduce((sum, { perMs, meanMs }) => sum + perMs * meanMs, 0) / withQuorum;
  const failing = (withQuorum * load) / (1 + load);
  const unavailability = Math.min(1, noQuorum + failing);
  const outages = [commonStop(scenario, figures), quorumLoss(figures)];
  const all = [...outages, ...interruptions].filter(({ perMs }) => perMs > 0);
  return {
    voters,
    quorum: quorumOf(voters),
    failureTolerance: isPair ? 1 : failureTolerance(voters),
    unavailability,
    availability: 1 - unavailability,
    nines: ninesOf(unavailability),
    downtimeMsPerYear: downtimeMsPerYear(unavailability),
    causes: all.map((each) => causeOf(each, all, unavailability)),
    recoveryMs: canFailOver(scenario) ? recoveries(scenario) : undefined,
    meanTimeToQuorumLossMs: figures.meanTimeToQuorumLossMs,
    meanTimeToDataLoss: meanTimesToDataLoss(scenario, figures.oneCopy),
    allNodesDown: figures.allNodesDown,
    ...(isPair && { oneCopyMsPerYear: figures.oneCopy * YEAR_MS }),
  };
}

function recoveries(scenario: Scenario): Record<FailureKind, number> {
  const entries = FAILURE_KINDS.map((kind) => {
    return [kind, meanFailoverMs(recoveryTerms(kind, scenario))] as const;
  });
  return Object.fromEntries(entries) as Record<FailureKind, number>;
}

function solve<State extends { readonly isStopped: boolean }>(
  model: ClusterModel<State>,
): ChainFigures {
  const { chain } = model;
  const probabilities = stationaryDistribution(chain);
  const isLost = (state: State): boolean => !model.hasQuorum(state);
  const leaderLossesPerMs = { node: 0, zone: 0, maintenance: 0 };
  let stopped = 0;
  let lost = 0;
  let allNodesDown = 0;
  let oneCopy = 0;
  let quorumLossesPerMs = 0;
  for (const [at, state] of chain.states.entries()) {
    const probability = probabilities[at]!;
    if (model.hasOneCopy?.(state) === true) oneCopy += probability;
    if (model.isAllDown(state)) allNodesDown += probability;
    if (isLost(state)) {
      if (state.isStopped) stopped += probability;
      else lost += probability;
      continue;
    }
    for (const { to, ratePerMs, cause, leaderShare } of model.changesOf(state)) {
      const perMs = probability * ratePerMs;
      if (cause === 'common' || cause === 'witness') continue;
      if (isLost(to)) quorumLossesPerMs += perMs;
      else if (cause !== 'repair') leaderLossesPerMs[cause] += perMs * leaderShare;
    }
  }
  const canBeLost = chain.states.some(isLost);
  const meanTimeToQuorumLossMs = canBeLost ? meanTimesTo(chain, isLost)[0]! : Infinity;
  const quorum = { stopped, lost, quorumLossesPerMs, meanTimeToQuorumLossMs };
  return { ...quorum, allNodesDown, oneCopy, leaderLossesPerMs };
}

function commonStop({ failures }: Scenario, { stopped }: ChainFigures): Interruption {
  return { cause: 'common', perMs: stopped / failures.mttrMs, meanMs: failures.mttrMs };
}

function quorumLoss({ lost, quorumLossesPerMs: perMs }: ChainFigures): Interruption {
  return { cause: 'quorumLoss', perMs, meanMs: perMs === 0 ? 0 : lost / perMs };
}

/** Lists the interruptions of a cluster that has a quorum, each with its rate and mean duration. */
function interruptionsOf(scenario: Scenario, figures: ChainFigures): readonly Interruption[] {
  const { failures, stalls } = scenario;
  const withQuorum = 1 - figures.stopped - figures.lost;
  // Each write waits for both voters of a pair.
  const stallsPerMs = ((isWitnessedPair(scenario) ? 2 : 1) * withQuorum) / stalls.everyMs;
  if (!canFailOver(scenario)) {
    return [{ cause: 'stall', perMs: stallsPerMs, meanMs: stalls.lastsMs }];
  }
  const recoveryMs = recoveries(scenario);
  const { node, zone, maintenance } = figures.leaderLossesPerMs;
  const silence = recoveryTerms('silence', scenario);
  const detectionMs = meanFailoverMs(silence, ['suspect']);
  const stall = stallCost(stalls.lastsMs, detectionMs, recoveryMs.silence - detectionMs);
  return [
    { cause: 'crash', perMs: node * (1 - failures.silentShare), meanMs: recoveryMs.crash },
    { cause: 'silence', perMs: node * failures.silentShare, meanMs: recoveryMs.silence },
    { cause: 'zone', perMs: zone, meanMs: recoveryMs.silence },
    { cause: 'handover', perMs: maintenance, meanMs: recoveryMs.handover },
    { cause: 'stall', perMs: stallsPerMs, meanMs: stall.meanMs },
    ...grayInterruptions(scenario, withQuorum),
  ];
}

/** The same for a program, which depends on its active replica as writes do on the leader. */
function programInterruptions(
  scenario: Scenario,
  program: ProgramFigures,
  figures: ChainFigures,
): readonly Interruption[] {
  const { failures, stalls, members, gray } = scenario;
  const withQuorum = 1 - figures.stopped - figures.lost;
  const own: readonly Interruption[] = [
    resumption(scenario, program, figures),
    {
      cause: 'programCrash',
      perMs: withQuorum / program.mtbfMs,
      meanMs: SUPERVISOR.restartMs + program.startMs,
    },
  ];
  const stall = { cause: 'stall', perMs: withQuorum / stalls.everyMs } as const;
  if (!canFailOver(scenario)) return [{ ...stall, meanMs: stalls.lastsMs }, ...own];
  const { silence: lossMs, handover: moveMs } = recoveries(scenario);
  // The chain of a pair counts the loss of either node, but only one of them has the program.
  const isPair = isWitnessedPair(scenario);
  const share = isPair ? 0.5 : 1;
  const { node, zone, maintenance } = figures.leaderLossesPerMs;
  const cutsPerMs = (withQuorum * (1 - 1 / members.voters)) / (gray?.linkMtbfMs ?? Infinity);
  return [
    { cause: 'crash', perMs: share * node * (1 - failures.silentShare), meanMs: lossMs },
    { cause: 'silence', perMs: share * node * failures.silentShare, meanMs: lossMs },
    { cause: 'zone', perMs: share * zone, meanMs: lossMs },
    { cause: 'handover', perMs: share * maintenance, meanMs: moveMs },
    { ...stall, meanMs: programStallMs(program, stalls.lastsMs) },
    { cause: 'cutLink', perMs: cutsPerMs, meanMs: isPair ? lossMs : SUPERVISOR.relayAfterMs },
    { cause: 'oneWay', perMs: withQuorum / (gray?.oneWayMtbfMs ?? Infinity), meanMs: lossMs },
    ...own,
  ];
}

/** Each outage stops the program. The failure that costs the quorum hits any of its nodes alike. */
function resumption(
  scenario: Scenario,
  program: ProgramFigures,
  figures: ChainFigures,
): Interruption {
  const { voters } = scenario.members;
  const [common, lost] = [commonStop(scenario, figures).perMs, figures.quorumLossesPerMs];
  const perMs = common + lost;
  const ofQuorum = isWitnessedPair(scenario) ? 1 : 1 / quorumOf(voters);
  // A supervisor that runs alone has no lease.
  const afterLossMs = resumeMs(program, voters === 1 ? 0 : ofQuorum);
  const load = common * coldStartMs(program) + lost * afterLossMs;
  return { cause: 'resume', perMs, meanMs: perMs === 0 ? 0 : load / perMs };
}

/** Of all links, only the one between a client's node and the leader delays that client. */
function grayInterruptions(scenario: Scenario, withQuorum: number): readonly Interruption[] {
  const { gray, members } = scenario;
  if (gray !== undefined && isWitnessedPair(scenario)) {
    // No third node can relay, so one of the two takes over.
    const meanMs = recoveries(scenario).silence;
    return [
      { cause: 'cutLink', perMs: withQuorum / gray.linkMtbfMs, meanMs },
      { cause: 'oneWay', perMs: (2 * withQuorum) / gray.oneWayMtbfMs, meanMs },
    ];
  }
  const pausesMs = grayPausesMs(scenario);
  if (gray === undefined || pausesMs === undefined) return [];
  const atFollower = withQuorum * (1 - 1 / members.voters);
  return [
    { cause: 'cutLink', perMs: atFollower / gray.linkMtbfMs, meanMs: pausesMs.cutLink },
    { cause: 'oneWay', perMs: withQuorum / gray.oneWayMtbfMs, meanMs: pausesMs.oneWay },
  ];
}

function causeOf(
  { cause, perMs, meanMs }: Interruption,
  all: readonly Interruption[],
  unavailability: number,
): CauseOfDowntime {
  const total = all.reduce((sum, each) => sum + each.perMs * each.meanMs, 0);
  const share = total === 0 ? 0 : (perMs * meanMs) / total;
  const downtime = downtimeMsPerYear(unavailability) * share;
  return { cause, perYear: perMs * YEAR_MS, meanMs, downtimeMsPerYear: downtime, share };
}
