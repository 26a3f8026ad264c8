import { duration, time } from '../format.ts';
import type { Failover, Outlook } from '../link/messages.ts';
import { useNaming } from '../naming.ts';
import { PhaseBar } from './phases.tsx';

const CAUSES: Readonly<Record<Failover['cause'], string>> = {
  start: 'the node started',
  'connection closed': 'the leader’s connection closed',
  crash: 'the leader’s process was killed or crashed',
  'disk failure': 'the leader’s disk failed',
  silence: 'the leader stopped responding',
  stall: 'the leader stalled',
  transfer: 'leadership was transferred',
  'lost quorum': 'the leader lost its quorum',
  campaign: 'another node started an election',
};

const REASONS: Readonly<Record<NonNullable<Failover['reason']>, string>> = {
  request: 'leadership was transferred on request',
  shutdown: 'the leader was shut down',
  removal: 'the leader was removed from the voters',
  balancing: 'leadership was moved to balance the groups',
  connectivity: 'leadership was moved to a better connected node',
  latency: 'leadership was moved to a node with a faster disk or links',
};

type Kind = NonNullable<Outlook['failovers']>[number]['kind'];

const KINDS: Readonly<Partial<Record<Failover['cause'], Kind>>> = {
  'connection closed': 'crash',
  'disk failure': 'crash',
  silence: 'silence',
  stall: 'silence',
  transfer: 'handover',
  // The consensus process outlives the crash and hands over, so it takes as long as a handover.
  crash: 'handover',
};

interface RowProps {
  readonly failover: Failover;
  readonly outlook: Outlook | undefined;
  readonly noLeader: number;
}

export function FailoverRow({ failover, outlook, noLeader }: RowProps) {
  const { beganAtMs, cause, oldLeaderId, newLeaderId, newTerm, phasesMs, totalMs } = failover;
  const { name } = useNaming();
  const predicted = outlook?.failovers?.find(({ kind }) => kind === KINDS[cause]);
  const scaleMs = Math.max(totalMs, predicted?.meanMs ?? 0, 0.1);
  const old = oldLeaderId === noLeader ? 'none' : name(oldLeaderId);
  const why = failover.reason === undefined ? CAUSES[cause] : REASONS[failover.reason];
  return (
    <li class="failover">
      <div class="failover-what">
        <strong>
          {old} → {name(newLeaderId)}
        </strong>
        <span class="muted">
          {time(beganAtMs)} · term {newTerm} · {why}
        </span>
      </div>
      <div class="failover-bars">
        <PhaseBar phasesMs={phasesMs} scaleMs={scaleMs} kind="measured" />
        {predicted !== undefined && (
          <PhaseBar phasesMs={predicted.phasesMs} scaleMs={scaleMs} kind="predicted" />
        )}
      </div>
      <div class="failover-total">
        <strong>{duration(totalMs)}</strong>
        {predicted !== undefined && (
          <span class="muted">predicted {duration(predicted.meanMs)}</span>
        )}
      </div>
    </li>
  );
}
