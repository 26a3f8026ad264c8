import { failoverTerms, meanFailoverMs } from './failover.ts';
import { type Scenario, SCENARIO_DEFAULT } from './scenario.ts';

/**
 * The pause of writes that each gray failure causes with the default timing, in ms. The source is
 * the gray-failure benchmark in docs/performance.md.
 */
const PAUSES_MS = {
  /** The link between the leader and a follower fails; for the clients of that follower. */
  cutLink: 170,
  /** The leader hears no other node, or none hears it; for all clients. */
  oneWay: 240,
  /** A server freezes; for its clients, if they use Bellwether's client with its defaults. */
  frozenServer: 730,
} as const;

/** A failure that closes no connection, and leaves a path to a majority. */
export type GrayFailureKind = keyof typeof PAUSES_MS;

/**
 * Returns the pause that each gray failure causes, in ms. The nodes detect these failures by missed
 * heartbeats, so their pauses scale like the failover after silence. A client has its own timeout,
 * but cannot be served before a frozen leader is replaced.
 *
 * @returns undefined with fewer than three voters, since no majority remains, and for a program
 */
export function grayPausesMs(scenario: Scenario): Record<GrayFailureKind, number> | undefined {
  if (scenario.members.voters < 3 || scenario.program !== undefined) return undefined;
  const silenceMs = ({ timing, machine }: Scenario): number =>
    meanFailoverMs(failoverTerms('silence', scenario.members.voters, timing, machine));
  const scale = silenceMs(scenario) / silenceMs(SCENARIO_DEFAULT);
  return {
    cutLink: PAUSES_MS.cutLink * scale,
    oneWay: PAUSES_MS.oneWay * scale,
    frozenServer: Math.max(PAUSES_MS.frozenServer, silenceMs(scenario)),
  };
}
