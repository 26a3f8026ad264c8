import { assert } from './assert.ts';
import type { Distribution } from './distribution.ts';
import { programTerms } from './program.ts';
import { isWitnessedPair, quorumOf, silenceBoundMs } from './scenario.ts';
import type { Machine, PairScenario, Scenario, Timing } from './scenario.ts';
import { splitVoteProbability } from './split-vote.ts';
import { constant, distributionOf, meanMsOf, type Term } from './terms.ts';

/**
 * The ways to lose a leader. `crash`: its kernel closes its connections. `silence`: they stay open,
 * but nothing arrives. `handover`: it transfers leadership without an election, then stops.
 */
export const FAILURE_KINDS = ['crash', 'silence', 'handover'] as const;
/** One of `FAILURE_KINDS`. */
export type FailureKind = (typeof FAILURE_KINDS)[number];

/** The phases of a failover, in order. They do not overlap. */
export const PHASES = ['suspect', 'confirm', 'elect', 'catchUp', 'serve'] as const;
/** One of `PHASES`. */
export type Phase = (typeof PHASES)[number];

/** The duration of each failover phase, as a sum of independent terms. */
export type FailoverTerms = Readonly<Record<Phase, readonly Term[]>>;

/** Number of grid points for distributions. */
const GRID_POINTS = 2_000;
/** The constant fraction of a flush time; the rest is exponential. */
const FLUSH_FLOOR = 0.5;
/** One of two voters tolerates at least this silence of the other. */
const PAIR_SILENCE_MS_MIN = 400;

/**
 * Models the phases from a leader's failure to the next acknowledged write through a survivor, in a
 * cluster of `voters` >= 3 whose other nodes are all up and connected.
 */
export function failoverTerms(
  kind: FailureKind,
  voters: number,
  timing: Timing,
  machine: Machine,
): FailoverTerms {
  assert(voters >= 3, 'two survivors are needed to elect');
  const suspicion = {
    crash: closedConnection,
    silence: silenceDetection,
    handover: (): Term[] => [constant(trip(machine))],
  };
  const isAppointed = kind === 'handover';
  return {
    suspect: suspicion[kind](voters, timing, machine),
    confirm: isAppointed ? [] : [constant(2 * trip(machine))],
    elect: isAppointed
      ? []
      : [...vote(voters, machine), ...splitRetry(kind, voters, timing, machine)],
    catchUp: [constant(transferMs(machine)), ...quorumWrite(voters, machine)],
    serve: heldWrite(voters, machine),
  };
}

/**
 * Models an election, a takeover by one of two voters with a witness, or the move of a program.
 * Requires `canFailOver`.
 */
export function recoveryTerms(kind: FailureKind, scenario: Scenario): FailoverTerms {
  if (scenario.program !== undefined) return programTerms(kind, scenario.program);
  if (isWitnessedPair(scenario)) return takeoverTerms(kind, scenario);
  return failoverTerms(kind, scenario.members.voters, scenario.timing, scenario.machine);
}

/**
 * The survivor asks the witness instead of other voters, and then waits only for its own disk. It
 * needs an election if it was the follower.
 */
function takeoverTerms(
  kind: FailureKind,
  { timing, machine, witness }: PairScenario,
): FailoverTerms {
  const { silenceMsMin, silenceMsMax, heartbeatMs, tickMs } = timing;
  const boundMs = Math.min(
    Math.max(PAIR_SILENCE_MS_MIN, silenceMsMin) + machine.jitterMs,
    silenceMsMax,
  );
  const within = (widthMs: number): Term => ({ kind: 'uniform', widthMs, k: 1, count: 1 });
  const suspicion = {
    crash: [constant(machine.closeMs)],
    silence: [constant(boundMs - heartbeatMs), within(heartbeatMs), within(tickMs)],
    handover: [],
  };
  const ownFlush = flush(machine, 1, 1);
  return {
    suspect: [constant(trip(machine)), ...suspicion[kind]],
    confirm: [constant(witness.requestMs + 2 * machine.hopMs)],
    elect: kind === 'handover' ? [] : [{ kind: 'sometimes', probability: 0.5, terms: ownFlush }],
    catchUp: ownFlush,
    serve: [constant(2 * machine.hopMs)],
  };
}

/** Returns the mean duration of the given phases in ms, in closed form. */
export function meanFailoverMs(terms: FailoverTerms, phases: readonly Phase[] = PHASES): number {
  return meanMsOf(phases.flatMap((phase) => terms[phase]));
}

/** Returns the distribution of the total failover time. */
export function failoverDistribution(terms: FailoverTerms): Distribution {
  const all = PHASES.flatMap((phase) => terms[phase]);
  const stepMs = Math.max(meanMsOf(all) * 3, 1e-3) / GRID_POINTS;
  return distributionOf(all, stepMs);
}

/** One-way message time in ms: half a round trip, plus processing at the receiver. */
function trip({ rttMs, hopMs }: Machine): number {
  return rttMs / 2 + hopMs;
}

/**
 * A crash is detected when the kernel closes the dead process's connections. The first survivor in
 * the order of succession then campaigns immediately.
 */
function closedConnection(_voters: number, _timing: Timing, machine: Machine): Term[] {
  return [constant(machine.closeMs + trip(machine))];
}

/**
 * A follower suspects the leader after the bound B has passed since the last heartbeat. That
 * heartbeat arrived up to one interval before the failure, with a uniformly distributed age, so
 * half an interval is subtracted on average. Each of the s = voters - 1 followers notices at its
 * next tick, and delays its campaign by one step per predecessor; the earliest one counts.
 *
 * Source: the age in a renewal process, Ross, Introduction to Probability Models, 7.7; the detector
 * is of the kind of Chen, Toueg, Aguilera, On the Quality of Service of Failure Detectors, IEEE ToC
 * 51(5), 2002.
 */
function silenceDetection(voters: number, timing: Timing, machine: Machine): Term[] {
  const { tickMs, heartbeatMs, campaignStepMs } = timing;
  return [
    // heartbeatMs - age is uniform like the age, which avoids subtracting a random time.
    constant(trip(machine) + silenceBoundMs(timing, machine) - heartbeatMs),
    { kind: 'uniform', widthMs: heartbeatMs, k: 1, count: 1 },
    { kind: 'firstStaggered', widthMs: tickMs, stepMs: campaignStepMs, count: voters - 1 },
  ];
}

/**
 * The candidate requests votes, and the quorum - 1 fastest of voters - 2 flush theirs (Raft paper,
 * 5.2) while it flushes its own, which it must also wait for. Let c be two trips, n the number of
 * others, k the number awaited, and m the mean of a flush's exponential part. The candidate's flush
 * is last with probability exp(-c / m) (n - k + 1) / (n + 1), and then takes m longer on average,
 * because exponential times are memoryless.
 */
function vote(voters: number, machine: Machine): Term[] {
  const meanMs = machine.flushMs * (1 - FLUSH_FLOOR);
  const asked = voters - 2;
  const awaited = quorumOf(voters) - 1;
  const headStart = meanMs === 0 ? 0 : Math.exp((-2 * trip(machine)) / meanMs);
  const probability = (headStart * (asked - awaited + 1)) / (asked + 1);
  const late: Term = { kind: 'exponential', meanMs, k: 1, count: 1 };
  return [...quorumWrite(voters, machine), { kind: 'sometimes', probability, terms: [late] }];
}

/**
 * A round trip to the other survivors, plus the flushes of the fastest that complete a majority.
 */
function quorumWrite(voters: number, machine: Machine): Term[] {
  return [constant(2 * trip(machine)), ...flush(machine, quorumOf(voters) - 1, voters - 2)];
}

function flush({ flushMs }: Machine, k: number, count: number): Term[] {
  return [
    constant(flushMs * FLUSH_FLOOR),
    { kind: 'exponential', meanMs: flushMs * (1 - FLUSH_FLOOR), k, count },
  ];
}

/**
 * Models split votes. Pre-vote orders two simultaneous candidates, and a node that grants a
 * pre-vote postpones its own campaign. Both rely on requests arriving in time, and latencies vary,
 * so campaigns that start within one hop of each other count as colliding. Three voters cannot
 * split. Later rounds split with the same probability, p / (1 - p) times on average, which is
 * counted here as one wait.
 */
function splitRetry(
  kind: 'crash' | 'silence',
  voters: number,
  timing: Timing,
  machine: Machine,
): Term[] {
  if (voters <= 3) return [];
  const { campaignStepMs, tickMs } = timing;
  // Campaigns start a step apart, so they collide only if a hop takes longer than a step.
  if (kind === 'crash' && machine.hopMs <= campaignStepMs) return [];
  const rangeMs = campaignStepMs * (voters - 2) + (kind === 'crash' ? 0 : tickMs);
  const probability = splitVoteProbability({ voters, rangeMs, windowMs: machine.hopMs });
  const rounds = 1 / (1 - Math.min(probability, 0.99));
  return [{ kind: 'sometimes', probability, terms: [constant(timing.retryMs * rounds)] }];
}

/** Time to transfer the log that the followers lack, in ms. */
function transferMs({ lagBytes, bytesPerSecond }: Machine): number {
  return (lagBytes / bytesPerSecond) * 1_000;
}

/**
 * Models a write that was held while there was no leader. Writes from the new leader's own clients
 * (one survivor of voters - 1) are flushed with its first entry. Other writes arrive one message
 * after that entry's notice and need their own round. It starts when they arrive, two trips after
 * the election, or when the first entry has been flushed, whichever is later.
 */
function heldWrite(voters: number, machine: Machine): Term[] {
  const elsewhere = (voters - 2) / (voters - 1);
  const terms = [constant(trip(machine)), ...laterOfTripsAndFlush(machine)];
  return [constant(2 * machine.hopMs), { kind: 'sometimes', probability: elsewhere, terms }];
}

/** The longer of two trips and a flush. */
function laterOfTripsAndFlush(machine: Machine): Term[] {
  const tripsMs = 2 * trip(machine);
  const floorMs = machine.flushMs * FLUSH_FLOOR;
  const meanMs = machine.flushMs * (1 - FLUSH_FLOOR);
  const overMs = Math.max(0, tripsMs - floorMs);
  const probability = meanMs === 0 ? 0 : Math.exp(-overMs / meanMs);
  const rest: Term = { kind: 'exponential', meanMs, k: 1, count: 1 };
  return [constant(floorMs + overMs), { kind: 'sometimes', probability, terms: [rest] }];
}
