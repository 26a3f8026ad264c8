import { duration } from '../format.ts';
import { type Phase, PHASES, type PhasesMs } from '../link/messages.ts';

const PHASE_NAMES: Readonly<Record<Phase, string>> = {
  suspect: 'suspect',
  confirm: 'confirm',
  elect: 'elect',
  catchUp: 'catch up',
  serve: 'serve',
};

export function PhaseLegend() {
  return (
    <ul class="legend" aria-label="Phases">
      {PHASES.map((phase) => (
        <li key={phase} data-phase={phase}>
          {PHASE_NAMES[phase]}
        </li>
      ))}
    </ul>
  );
}

interface PhaseBarProps {
  readonly phasesMs: PhasesMs;
  /** The duration that the full width represents. */
  readonly scaleMs: number;
  readonly kind: 'measured' | 'predicted';
}

/** A stacked bar of the phases' durations. */
export function PhaseBar({ phasesMs, scaleMs, kind }: PhaseBarProps) {
  const text = PHASES.filter((phase) => phasesMs[phase] > 0)
    .map((phase) => `${PHASE_NAMES[phase]} ${duration(phasesMs[phase])}`)
    .join(', ');
  return (
    <div class="phase-bar" data-kind={kind} role="img" aria-label={`${kind}: ${text}`} title={text}>
      {PHASES.map((phase) => (
        <span
          key={phase}
          data-phase={phase}
          style={{ width: `${(phasesMs[phase] / scaleMs) * 100}%` }}
        />
      ))}
    </div>
  );
}
