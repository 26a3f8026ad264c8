import { Notice, Panel } from '../../ui/index.ts';
import type { Parts } from '../link/parts.ts';
import { availability, duration } from '../format.ts';
import type { Failover, Failovers, Outlook } from '../link/messages.ts';
import { useQuery } from '../link/use-query.ts';
import { useNaming } from '../naming.ts';
import { Facts } from '../parts/facts.tsx';
import { FailoverRow } from './failover-row.tsx';
import { PhaseLegend } from './phases.tsx';

const SHOWN_MAX = 100;

export function FailoversTab({ api, state }: Parts) {
  const { address, live } = state;
  // Reload whenever the failover count changes.
  const past = useQuery(() => api.get<Failovers>('failovers'), [address, live?.failovers]);
  const outlook = useQuery(() => api.get<Outlook>('outlook'), [address, live?.failovers]);
  if (past.error !== undefined) return <Notice tone="bad">{past.error}</Notice>;
  if (past.answer === undefined) return <p class="muted">Loading …</p>;
  const all = past.answer.failovers.filter(({ cause }) => cause !== 'start');
  return (
    <>
      <Availability outlook={outlook.answer} />
      <Panel title="Failovers" actions={<PhaseLegend />}>
        <FailoverList
          failovers={all.slice(-SHOWN_MAX).reverse()}
          outlook={outlook.answer}
          noLeader={past.answer.noLeader ?? 0}
          node={past.answer.node}
        />
      </Panel>
    </>
  );
}

/** Shows placeholders while loading, to avoid a layout shift. */
function Availability({ outlook }: { readonly outlook: Outlook | undefined }) {
  const shown = (
    field: Exclude<keyof Outlook, 'failovers' | 'assumed'>,
    format: (value: number) => string,
  ) => (outlook?.[field] === undefined ? '…' : format(outlook[field]));
  const { noun } = useNaming();
  // The figure is never shown without its assumption, which a node of an earlier release omits.
  const assumed = outlook?.assumed;
  const isPlanned = outlook === undefined || assumed !== undefined;
  return (
    <Panel title="Availability">
      <Facts
        facts={[
          ['Measured', shown('measuredAvailability', availability)],
          ...(isPlanned ? [['Planned', shown('plannedAvailability', availability)] as const] : []),
          ['Without a leader', shown('downMs', duration)],
          ['Measured over', shown('measuredMs', duration)],
        ]}
      />
      {assumed !== undefined && (
        <p class="muted assumption">
          The planned figure assumes that each {noun} has its own machine, fails once in{' '}
          {duration(assumed.mtbfMs)}, and is back after {duration(assumed.mttrMs)}. It does not hold
          if they share a machine.
        </p>
      )}
    </Panel>
  );
}

interface ListProps {
  /** Newest first. */
  readonly failovers: readonly Failover[];
  readonly outlook: Outlook | undefined;
  readonly noLeader: number;
  readonly node: number;
}

function FailoverList({ failovers, outlook, noLeader, node }: ListProps) {
  const { title } = useNaming();
  if (failovers.length === 0) {
    return <p class="muted">{title(node)} has seen no failovers since it started.</p>;
  }
  return (
    <ol class="failovers">
      {failovers.map((failover) => (
        <FailoverRow
          key={failover.number}
          failover={failover}
          outlook={outlook}
          noLeader={noLeader}
        />
      ))}
    </ol>
  );
}
