import type { FlightKind } from '../model/flights.ts';

const TEXTS: readonly (readonly [FlightKind, string])[] = [
  ['beat', 'heartbeat'],
  ['write', 'write'],
  ['stored', 'stored on disk'],
  ['confirmed', 'committed by a majority'],
];

/** Explains the unlabelled symbols. */
export function Legend() {
  return (
    <ul class="message-legend" aria-label="Legend">
      {TEXTS.map(([kind, text]) => (
        <li key={kind}>
          <svg width="10" height="10" viewBox="-5 -5 10 10" class="messages" aria-hidden="true">
            <g data-kind={kind}>
              <circle r={kind === 'beat' ? 2.5 : 4} />
            </g>
          </svg>
          {text}
        </li>
      ))}
      <li>★ start of a leader’s term</li>
    </ul>
  );
}
