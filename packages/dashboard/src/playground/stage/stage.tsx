import type { NodeId } from '@bellwether/raft';
import { useRef } from 'preact/hooks';
import { placesFor, sizesFor, useWidth } from '../../ui/index.ts';
import type { Cluster } from '../model/cluster.ts';
import { Links } from './links.tsx';
import { Messages } from './messages.tsx';
import { NodeCard } from './node-card.tsx';

interface StageProps {
  readonly cluster: Cluster;
  readonly chosen: NodeId;
  readonly moves: boolean;
  readonly onChoose: (node: NodeId) => void;
}

/** Draws the nodes in a ring, with their links and the messages in flight. */
export function Stage({ cluster, chosen, moves, onChoose }: StageProps) {
  const element = useRef<HTMLDivElement>(null);
  const width = useWidth(element);
  const { nodes } = cluster;
  const { card, stage } = sizesFor(width, nodes.length);
  const places = placesFor(stage, card, nodes.length);
  const drawn = { cluster, places, card };
  return (
    <div class="stage" ref={element} style={{ height: `${stage.height}px` }}>
      <svg width={stage.width} height={stage.height} aria-hidden="true">
        <Links {...drawn} />
        <Messages {...drawn} moves={moves} />
      </svg>
      {nodes.map((node, at) => (
        <NodeCard
          key={node.id}
          cluster={cluster}
          node={node}
          place={places[at]!}
          size={card}
          isChosen={chosen === node.id}
          onChoose={() => onChoose(node.id)}
        />
      ))}
    </div>
  );
}
