import type { Scenario } from '@bellwether/availability';

export type KnobKind = 'duration' | 'count' | 'percent' | 'bytes';

/** An option of `bellwether plan`, and the scenario fields that it sets. */
export interface Knob {
  /** "mtbf" is --mtbf. */
  readonly name: string;
  readonly kind: KnobKind;
  /** Field paths as in `validateScenario`; an option may set several. */
  readonly fields: readonly [string, ...string[]];
  /** The description in the help and in the list of assumptions. */
  readonly what: string;
}

export const KNOBS: readonly Knob[] = [
  knob('nodes', 'count', 'members.voters', 'voters'),
  knob('electable', 'count', 'members.electable', 'voters that may lead (default: all)'),
  knob('spares', 'count', 'members.spares', 'learners that can replace a dead voter'),
  knob('replace', 'duration', 'members.replaceMs', 'time until a learner replaces a dead voter'),
  knob('mtbf', 'duration', 'failures.mtbfMs', 'mean time between failures of one node'),
  knob('mttr', 'duration', 'failures.mttrMs', 'mean time until a failed node is back'),
  knob('common', 'percent', 'failures.commonShare', 'failures whose cause stops all nodes at once'),
  knob('silent', 'percent', 'failures.silentShare', 'failures that leave connections open'),
  knob('crews', 'count', 'failures.crews', 'nodes that can be repaired at once (default: all)'),
  knob('heartbeat', 'duration', 'timing.heartbeatMs', 'heartbeat interval of the leader'),
  knob('tick', 'duration', 'timing.tickMs', 'time between two checks for silence'),
  {
    name: 'timeout',
    kind: 'duration',
    fields: ['timing.silenceMsMin', 'timing.silenceMsMax'],
    what: 'silence after which a leader is suspected, fixed instead of adaptive',
  },
  knob('timeout-min', 'duration', 'timing.silenceMsMin', 'lower bound of the adaptive timeout'),
  knob('timeout-max', 'duration', 'timing.silenceMsMax', 'upper bound of the adaptive timeout'),
  knob('rtt', 'duration', 'machine.rttMs', 'round trip between two nodes'),
  knob('flush', 'duration', 'machine.flushMs', 'mean time of a flush to disk'),
  knob('hop', 'duration', 'machine.hopMs', 'time from a message’s arrival to its handling'),
  knob('close', 'duration', 'machine.closeMs', 'time from a crash until connections close'),
  knob('jitter', 'duration', 'machine.jitterMs', 'largest delay of a heartbeat'),
  knob('lag', 'bytes', 'machine.lagBytes', 'log that followers may lack at a failover'),
  knob(
    'bandwidth',
    'bytes',
    'machine.bytesPerSecond',
    'bytes per second at which followers catch up',
  ),
  knob('zones', 'count', 'zones.count', 'zones over which the voters are spread'),
  knob('zone-mtbf', 'duration', 'zones.mtbfMs', 'mean time between failures of one whole zone'),
  knob('zone-mttr', 'duration', 'zones.mttrMs', 'mean time until a failed zone is back'),
  knob(
    'maintenance',
    'duration',
    'maintenance.everyMs',
    'mean time between planned stops of a node',
  ),
  knob('maintenance-time', 'duration', 'maintenance.lastsMs', 'how long a planned stop lasts'),
  knob(
    'stalls',
    'duration',
    'stalls.everyMs',
    'mean time between stalls of the leader or active replica',
  ),
  knob('stall-time', 'duration', 'stalls.lastsMs', 'how long a stall lasts on average'),
  knob('link-mtbf', 'duration', 'gray.linkMtbfMs', 'mean time between failures of one link'),
  knob(
    'one-way-mtbf',
    'duration',
    'gray.oneWayMtbfMs',
    'mean time until a node can only send or only receive',
  ),
  knob('disk-mtbf', 'duration', 'disks.mtbfMs', 'mean time until one disk fails permanently'),
  knob('rebuild', 'duration', 'disks.rebuildMs', 'time to rebuild the data on a new disk'),
  knob('witness-mtbf', 'duration', 'witness.mtbfMs', 'mean time between outages of the witness'),
  knob('witness-mttr', 'duration', 'witness.mttrMs', 'mean time until the witness is back'),
  knob('witness-time', 'duration', 'witness.requestMs', 'mean time of a write to the witness'),
  knob('witness-rejoin', 'duration', 'witness.rejoinMs', 'time until a returning node votes again'),
  knob('program-start', 'duration', 'program.startMs', 'time until a started program is ready'),
  knob('program-stop', 'duration', 'program.stopMs', 'time in which it finishes and ends'),
  knob('program-mtbf', 'duration', 'program.mtbfMs', 'mean time between its own crashes'),
  knob('lease', 'duration', 'program.leaseMs', 'the --lease of "bellwether run"'),
];

/** The part of a scenario that an option sets. Those of a witness or a program add that part. */
export const partOf = ({ fields: [field] }: Knob): keyof Scenario =>
  field.split('.')[0] as keyof Scenario;

/** A program's pauses do not depend on how quickly the cluster elects a leader. */
export function appliesTo(scenario: Scenario, knob: Knob): boolean {
  const part = partOf(knob);
  const isOfElections = part === 'timing' || part === 'machine' || knob.name === 'electable';
  if (scenario.program !== undefined && isOfElections) return false;
  return (part !== 'witness' && part !== 'program') || scenario[part] !== undefined;
}

function knob(name: string, kind: KnobKind, field: string, what: string): Knob {
  return { name, kind, fields: [field], what };
}

/** Reads a field by its path, such as "failures.mtbfMs". */
export function fieldOf(scenario: Scenario, field: string): number {
  const [group = '', key = ''] = field.split('.');
  const groups = scenario as unknown as Readonly<Record<string, Readonly<Record<string, number>>>>;
  return groups[group]?.[key] ?? Number.NaN;
}

export function withField(scenario: Scenario, field: string, value: number): Scenario {
  const [group = '', key = ''] = field.split('.');
  const groups = scenario as unknown as Readonly<Record<string, object>>;
  return { ...scenario, [group]: { ...groups[group], [key]: value } };
}
