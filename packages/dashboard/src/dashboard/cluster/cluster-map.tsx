import { useRef } from 'preact/hooks';
import { Detour, Lane, laneBetween, placesFor, sizesFor, Tag, useWidth } from '../../ui/index.ts';
import { count } from '../format.ts';
import type { ClusterSeen, LiveNode, NodeSeen } from '../link/messages.ts';
import { useNaming } from '../naming.ts';
import { roleOf, rowsOf, toneOf } from './nodes-table.tsx';

interface MapProps {
  readonly cluster: ClusterSeen;
  readonly live: LiveNode;
}

/** Draws the nodes in a ring, with each direction of each link. The tables have the same facts. */
export function ClusterMap({ cluster, live }: MapProps) {
  const { title } = useNaming();
  const element = useRef<HTMLDivElement>(null);
  const rows = rowsOf(cluster, live).filter(({ health }) => health.node !== null);
  const { card, stage } = sizesFor(useWidth(element), rows.length);
  const places = placesFor(stage, card, rows.length);
  const top = Math.min(...places.map(({ y }) => y)) - card.height / 2;
  const height = Math.max(...places.map(({ y }) => y)) + card.height / 2 - top;
  const centres = places.map(({ x, y }) => ({ x, y: y - top }));
  const { badLinks } = cluster.health;
  const centreOf = (id: number) => centres[rows.findIndex(({ health }) => health.node === id)];
  const isBad = (from: number, to: number): boolean =>
    badLinks.some(({ nodes }) => nodes.includes(from) && nodes.includes(to));
  const relays = badLinks.flatMap(({ via }) => via);
  return (
    <div class="stage" ref={element} style={{ height: `${height}px` }} aria-hidden="true">
      <svg class="links" width={stage.width} height={height}>
        {rows.flatMap((from, fromAt) =>
          rows.map((to, toAt) => {
            if (from === to) return null;
            const lane = laneBetween(centres[fromAt]!, centres[toAt]!, card);
            const [fromId, toId] = [from.health.node!, to.health.node!];
            const state = isBad(fromId, toId) ? 'cut' : linkState(fromId, from.seen, toId, to.seen);
            return <Lane key={`${fromAt}>${toAt}`} lane={lane} state={state} />;
          }),
        )}
        {badLinks.map(({ nodes: [first, last], state, via }) => {
          const route = [first, ...via, last].flatMap((id) => centreOf(id) ?? []);
          return state === 'relayed' && <Detour key={`${first}-${last}`} route={route} />;
        })}
      </svg>
      {rows.map((row, at) => (
        <div
          key={row.health.node}
          class="map-node"
          data-tone={toneOf(row)}
          style={{
            width: `${card.width}px`,
            height: `${card.height}px`,
            left: `${centres[at]!.x - card.width / 2}px`,
            top: `${centres[at]!.y - card.height / 2}px`,
          }}
        >
          <strong title={title(row.health.node!)}>
            <bdi>
              {title(row.health.node!)}
              {relays.includes(row.health.node!) && <small class="relay"> relay</small>}
            </bdi>
          </strong>
          <Tag tone={toneOf(row)}>{roleOf(row)}</Tag>
          <span class="muted">{row.index === undefined ? '–' : `index ${count(row.index)}`}</span>
        </div>
      ))}
    </div>
  );
}

/** The receiver knows best. Without its answer, the sender knows whether there is a connection. */
function linkState(
  from: number,
  sender: NodeSeen | undefined,
  to: number,
  receiver: NodeSeen | undefined,
): 'up' | 'slow' | 'cut' | 'unknown' {
  if (receiver === undefined) {
    const isConnected = sender?.view.peers.find(({ node }) => node === to)?.connected;
    return isConnected === false ? 'cut' : 'unknown';
  }
  const peer = receiver.view.peers.find(({ node }) => node === from);
  if (peer?.connected !== true) return 'cut';
  return receiver.unheard?.includes(from) ? 'slow' : 'up';
}
