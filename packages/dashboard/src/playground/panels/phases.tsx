import type { FailoverPhase } from '@bellwether/cluster/internal';
import { phasesOf } from '../model/failover-watch.ts';
import type { Run } from '../model/run.ts';
import { duration } from '../words.ts';

const TEXTS: readonly (readonly [FailoverPhase, string])[] = [
  ['suspect', 'suspect'],
  ['confirm', 'confirm'],
  ['elect', 'elect'],
  ['catchUp', 'catch up'],
  ['serve', 'serve'],
];

/** The phases of the last failover, with their durations. */
export function Phases({ run }: { readonly run: Run }) {
  const { failover, nowMs } = run.cluster;
  const newest = failover.all.at(-1);
  const phases = newest === undefined ? [] : phasesOf(newest, nowMs);
  return (
    <ol class="phases" aria-label="Phases of the last failover">
      {TEXTS.map(([phase, text]) => {
        const took = phases.find((each) => each.phase === phase);
        return (
          <li key={phase} data-phase={phase}>
            {text} {took && <strong>{duration(took.toMs - took.fromMs)}</strong>}
          </li>
        );
      })}
    </ol>
  );
}
