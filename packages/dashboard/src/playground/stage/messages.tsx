import type { Cluster } from '../model/cluster.ts';
import type { Flight } from '../model/flights.ts';
import { between, laneBetween, type Point, type Size } from '../../ui/index.ts';

/** A message held at a cut link fades out over this time, to reduce clutter. */
const FADES_MS = 60;
const CHARACTER_WIDTH = 6.4;

interface MessagesProps {
  readonly cluster: Cluster;
  readonly places: readonly Point[];
  readonly card: Size;
  /** False for reduced motion, in which case messages are drawn at the midpoint. */
  readonly moves: boolean;
}

/** Draws the messages in flight at their current positions. */
export function Messages({ cluster, places, card, moves }: MessagesProps) {
  const { nowMs, flights } = cluster;
  // Draw labels on top of dots, so that they stay readable.
  const drawn = flights.all.toSorted(
    (one, other) => Math.sign(one.text.length) - Math.sign(other.text.length),
  );
  return (
    <g class="messages">
      {drawn.map((flight) => {
        const { id, from, to } = flight;
        const lane = laneBetween(places[from - 1]!, places[to - 1]!, card);
        const share = moves ? shareOf(flight, nowMs) : 0.5;
        const opacity = flight.arrivesMs === undefined ? 1 - (nowMs - flight.sentMs) / FADES_MS : 1;
        if (opacity <= 0) return null;
        const { x, y } = between(lane, share);
        return (
          <g key={id} data-kind={flight.kind} opacity={opacity} transform={`translate(${x} ${y})`}>
            <Shape flight={flight} />
          </g>
        );
      })}
    </g>
  );
}

/** Returns a message's progress along its link. A blocked message stops halfway. */
function shareOf({ sentMs, arrivesMs }: Flight, nowMs: number): number {
  if (arrivesMs === undefined) return Math.min(0.45, (nowMs - sentMs) / 20);
  return Math.min(1, (nowMs - sentMs) / (arrivesMs - sentMs));
}

function Shape({ flight: { kind, text } }: { readonly flight: Flight }) {
  if (text === '') return <circle r={kind === 'beat' ? 2.5 : 4} />;
  const width = text.length * CHARACTER_WIDTH + 12;
  return (
    <>
      <rect x={-width / 2} y={-9} width={width} height={18} rx={kind === 'write' ? 3 : 9} />
      <text y={4}>{text}</text>
    </>
  );
}
