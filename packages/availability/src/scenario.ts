import { DAY_MS, HOUR_MS, MINUTE_MS, SECOND_MS, YEAR_MS } from './time.ts';

/** The timing of failure detection and elections. */
export interface Timing {
  /** Interval at which followers check for silence, ms. */
  readonly tickMs: number;
  /** The leader's heartbeat interval, ms. */
  readonly heartbeatMs: number;
  /** Lower bound on the silence that triggers suspicion, ms. */
  readonly silenceMsMin: number;
  /** Upper bound on that silence, ms. Set it to silenceMsMin for a fixed timeout. */
  readonly silenceMsMax: number;
  /** The tolerated silence is `beatsMissed` heartbeats plus `jitterFactor` times the jitter. */
  readonly beatsMissed: number;
  readonly jitterFactor: number;
  /** Delay between the campaigns of successive nodes that suspect the leader, ms. */
  readonly campaignStepMs: number;
  /** Mean wait before retrying a failed election, ms. */
  readonly retryMs: number;
}

/** The performance of the machines and the network. */
export interface Machine {
  /** Network round trip between two nodes, ms. */
  readonly rttMs: number;
  /** Mean time of a flush to disk, ms. */
  readonly flushMs: number;
  /** Time from a message's arrival until it is handled (wake-up, decoding, threads), ms. */
  readonly hopMs: number;
  /** Time from a process's death until the kernel closes its connections, ms. */
  readonly closeMs: number;
  /** Worst-case heartbeat delay, ms. */
  readonly jitterMs: number;
  /** Amount of log that a new leader's followers may lack, bytes. */
  readonly lagBytes: number;
  /** Bytes per second at which they receive it. */
  readonly bytesPerSecond: number;
}

/** The failure and repair rates of single nodes. Times in ms. */
export interface Failures {
  readonly mtbfMs: number;
  readonly mttrMs: number;
  /** Fraction of failures that leave connections open (frozen, unplugged, partitioned), 0 to 1. */
  readonly silentShare: number;
  /** Number of nodes that can be repaired at once; Infinity for all. */
  readonly crews: number;
  /**
   * Fraction of a node's failures whose cause stops all nodes at once (beta), such as a rack, a
   * rollout or a wrong command. From 0 to 1; defaults to SCENARIO_DEFAULT's value.
   */
  readonly commonShare?: number;
}

/** The number of voters in one zone, and the number of those that may lead. */
export interface ZoneMembers {
  readonly voters: number;
  readonly electable: number;
}

/** Failure domains: racks, rooms or availability zones. */
export interface Zones {
  /** Number of zones, over which the voters are spread evenly. */
  readonly count: number;
  /**
   * An uneven placement of the members. It is ignored unless it matches `count` and the number of
   * members, so a cluster of another size is spread evenly.
   */
  readonly placement?: readonly ZoneMembers[] | undefined;
  /** Mean time between failures of one zone, ms; Infinity for never. */
  readonly mtbfMs: number;
  readonly mttrMs: number;
}

/** Planned stops, of one node at a time and only while nothing else is down. */
export interface Maintenance {
  /** Mean time between stops of the same node, ms; Infinity for never. */
  readonly everyMs: number;
  readonly lastsMs: number;
}

/** Permanent disk failures. */
export interface Disks {
  /** Mean time until one node's disk is lost, ms. */
  readonly mtbfMs: number;
  /** Time to rebuild a new disk, ms. */
  readonly rebuildMs: number;
}

/** Brief pauses of the leader, such as a VM migration or CPU starvation. */
export interface Stalls {
  /** Mean time between stalls, ms; Infinity for never. */
  readonly everyMs: number;
  /** Mean stall duration, which is exponentially distributed, ms. */
  readonly lastsMs: number;
}

/** Network failures that leave all nodes running, and a path between them. */
export interface GrayFailures {
  /** Mean time between failures of the link between two given nodes, ms; Infinity for never. */
  readonly linkMtbfMs: number;
  /** Mean time until a given node can only send or only receive, ms; Infinity for never. */
  readonly oneWayMtbfMs: number;
}

/** The cluster's membership. */
export interface Members {
  readonly voters: number;
  /** Voters that may lead; those with priority 0 may not. */
  readonly electable: number;
  /** Learners that can replace a dead voter. */
  readonly spares: number;
  /** Time until a learner has replaced a dead voter, ms. */
  readonly replaceMs: number;
}

/** A witness, which fails independently of the nodes and their zones. Times in ms. */
export interface WitnessFigures {
  /** Infinity for never. */
  readonly mtbfMs: number;
  readonly mttrMs: number;
  /** Mean duration of one compare-and-set. */
  readonly requestMs: number;
  /** Time from a node's return until it has caught up and votes again. */
  readonly rejoinMs: number;
}

/** A store that is available for 99.95 % of the time. */
export const WITNESS_DEFAULT: WitnessFigures = {
  mtbfMs: 30 * DAY_MS,
  mttrMs: 20 * MINUTE_MS,
  requestMs: 10,
  rejoinMs: SECOND_MS,
};

/** A program under `bellwether run`, which runs on one voter at a time. Times in ms. */
export interface ProgramFigures {
  /** From its start until it is ready. */
  readonly startMs: number;
  /** From the beginning of a planned move until it has finished its requests and ended. */
  readonly stopMs: number;
  /** Mean time between its own crashes; Infinity for never. */
  readonly mtbfMs: number;
  /** The supervisors' `--lease`. */
  readonly leaseMs: number;
}

/** A web application that does not crash, under the default lease. */
export const PROGRAM_DEFAULT: ProgramFigures = {
  startMs: 5 * SECOND_MS,
  stopMs: 500,
  mtbfMs: Infinity,
  leaseMs: 6 * SECOND_MS,
};

/** All inputs of a prediction. */
export interface Scenario {
  readonly members: Members;
  readonly failures: Failures;
  readonly zones: Zones;
  readonly maintenance: Maintenance;
  readonly disks: Disks;
  readonly stalls: Stalls;
  /** Default: there are none. */
  readonly gray?: GrayFailures;
  /** It has an effect only with two voters. Default: there is none. */
  readonly witness?: WitnessFigures;
  /** With it, the prediction is about the program's requests, and not about writes to the log. */
  readonly program?: ProgramFigures;
  readonly timing: Timing;
  readonly machine: Machine;
}

/** A small cluster in one data centre. It supplies the defaults for unknown parameters. */
export const SCENARIO_DEFAULT: Scenario = {
  members: { voters: 3, electable: 3, spares: 0, replaceMs: MINUTE_MS },
  failures: {
    mtbfMs: 30 * DAY_MS,
    mttrMs: 10 * MINUTE_MS,
    silentShare: 0.1,
    crews: Infinity,
    commonShare: 0.05,
  },
  zones: { count: 1, mtbfMs: Infinity, mttrMs: HOUR_MS },
  maintenance: { everyMs: Infinity, lastsMs: 5 * MINUTE_MS },
  disks: { mtbfMs: 50 * YEAR_MS, rebuildMs: HOUR_MS },
  stalls: { everyMs: Infinity, lastsMs: 50 },
  gray: { linkMtbfMs: Infinity, oneWayMtbfMs: Infinity },
  timing: {
    tickMs: 10,
    heartbeatMs: 50,
    silenceMsMin: 200,
    silenceMsMax: 800,
    beatsMissed: 3,
    jitterFactor: 1.5,
    campaignStepMs: 5,
    retryMs: 180,
  },
  machine: {
    rttMs: 0.5,
    flushMs: 1,
    hopMs: 0.1,
    closeMs: 5,
    jitterMs: 20,
    lagBytes: 0,
    bytesPerSecond: 100e6,
  },
};

/** A partial scenario, with the parameters that are known. */
export type KnownScenario = { readonly [Group in keyof Scenario]?: Partial<Scenario[Group]> };

/** Fills in unknown parameters from SCENARIO_DEFAULT. By default all voters are electable. */
export function completeScenario(known: KnownScenario): Scenario {
  const whole = Object.entries(SCENARIO_DEFAULT).map(([name, group]) => {
    return [name, { ...group, ...known[name as keyof Scenario] }] as const;
  });
  const scenario = Object.fromEntries(whole) as unknown as Scenario;
  const electable = known.members?.electable ?? scenario.members.voters;
  const witness = known.witness && { witness: { ...WITNESS_DEFAULT, ...known.witness } };
  const program = known.program && { program: { ...PROGRAM_DEFAULT, ...known.program } };
  return { ...scenario, ...witness, ...program, members: { ...scenario.members, electable } };
}

/** A scenario with two voters and a witness. */
export type PairScenario = Scenario & { readonly witness: WitnessFigures };

/** Returns true if a witness lets one of two voters continue without the other. */
export function isWitnessedPair(scenario: Scenario): scenario is PairScenario {
  return scenario.witness !== undefined && scenario.members.voters === 2;
}

/** Returns true if the cluster can continue after the failure of a voter. */
export function canFailOver(scenario: Scenario): boolean {
  return scenario.members.voters >= 3 || isWitnessedPair(scenario);
}

/**
 * Returns the silence in ms after which a leader is suspected: the missed heartbeats plus a
 * multiple of the jitter, clamped to the bounds.
 */
export function silenceBoundMs(timing: Timing, { jitterMs }: Machine): number {
  const { silenceMsMin, silenceMsMax, beatsMissed, jitterFactor, heartbeatMs } = timing;
  const wantedMs = beatsMissed * heartbeatMs + jitterFactor * jitterMs;
  return Math.min(silenceMsMax, Math.max(silenceMsMin, wantedMs));
}

/**
 * Returns the rates per ms of independent and common-cause failures. In this beta-factor model, a
 * share of each node's failures hits all nodes at once. A single node has no common failures.
 *
 * Source: PTC, Windchill Risk and Reliability, Beta Model: Q1 = (1 - b) Qt, Qn = b Qt.
 */
export function failureRates({ failures, members }: Scenario): {
  readonly single: number;
  readonly common: number;
} {
  const share = commonShareOf({ failures, members });
  return { single: (1 - share) / failures.mtbfMs, common: share / failures.mtbfMs };
}

/** Returns the fraction of failures that stop all nodes at once. */
export function commonShareOf({
  failures,
  members,
}: Pick<Scenario, 'failures' | 'members'>): number {
  return members.voters === 1 && members.spares === 0 ? 0 : (failures.commonShare ?? 0);
}

/** Returns the size of a majority. */
export function quorumOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

/** Returns the number of voters that may be down. */
export function failureTolerance(voters: number): number {
  return voters - quorumOf(voters);
}

/** Returns the scenario with another number of voters, keeping the number that may not lead. */
export function withVoters(scenario: Scenario, voters: number): Scenario {
  const { members } = scenario;
  const held = members.voters - members.electable;
  const electable = Math.max(1, voters - held);
  return { ...scenario, members: { ...members, voters, electable } };
}
