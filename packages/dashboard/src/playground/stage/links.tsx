import type { Cluster } from '../model/cluster.ts';
import { between, laneBetween, type Point, type Size } from './places.ts';

interface LinksProps {
  readonly cluster: Cluster;
  readonly places: readonly Point[];
  readonly card: Size;
}

/** Draws the links between nodes and their faults. */
export function Links({ cluster, places, card }: LinksProps) {
  const { nodes, conditions } = cluster;
  return (
    <g class="links">
      {nodes.flatMap(({ id: from }, fromAt) =>
        nodes.flatMap(({ id: to }, toAt) => {
          if (from === to) return [];
          const state = conditions.link(from, to);
          const lane = laneBetween(places[fromAt]!, places[toAt]!, card);
          return [<Lane key={`${from}>${to}`} lane={lane} state={state} />];
        }),
      )}
    </g>
  );
}

function Lane({ lane, state }: { readonly lane: readonly [Point, Point]; readonly state: string }) {
  const [from, to] = lane;
  const middle = between(lane, 0.5);
  return (
    <g data-state={state}>
      <line x1={from.x} y1={from.y} x2={to.x} y2={to.y} />
      {state === 'cut' && (
        <path d="M-4 -4L4 4M-4 4L4 -4" transform={`translate(${middle.x} ${middle.y})`} />
      )}
    </g>
  );
}
