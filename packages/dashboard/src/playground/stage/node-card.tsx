import type { SimulatedNode } from '@bellwether/simulator/parts';
import type { Cluster } from '../model/cluster.ts';
import { roleOf } from '../words.ts';
import type { Point, Size } from '../../ui/index.ts';

interface NodeCardProps {
  readonly cluster: Cluster;
  readonly node: SimulatedNode;
  readonly place: Point;
  readonly size: Size;
  readonly isChosen: boolean;
  readonly onChoose: () => void;
}

/** Shows a node's role, the time since it heard from its leader, and the end of its log. */
export function NodeCard(props: NodeCardProps) {
  const { cluster, node, place, size, isChosen, onChoose } = props;
  const { id } = node;
  const { state, text } = roleOf(cluster, node);
  const silence = node.process?.driver.health.leaderSilence;
  const silenceShare = silence === undefined ? 0 : Math.min(1, silence.silenceMs / silence.boundMs);
  const clients = cluster.clients.filter(({ nodeId }) => nodeId === id);
  return (
    <div
      class="node"
      data-state={state}
      style={{
        width: `${size.width}px`,
        height: `${size.height}px`,
        transform: `translate(${place.x - size.width / 2}px, ${place.y - size.height / 2}px)`,
      }}
    >
      <button type="button" aria-pressed={isChosen} onClick={onChoose}>
        <span class="node-head">
          <span class="node-id">
            <span class="visually-hidden">Node </span>
            {id}
          </span>
          <span class="node-role">{text}</span>
        </span>
        <Cells cluster={cluster} node={node} count={size.width > 120 ? 5 : 3} />
        <span class="silence" data-level={silenceShare > 0.6 ? 'high' : 'low'} aria-hidden="true">
          <span style={{ width: `${silenceShare * 100}%` }} />
        </span>
      </button>
      <span class="node-clients">
        {clients.map(({ name, waitingMs }) => (
          <span key={name} data-waits={waitingMs > 100}>
            client {name}
          </span>
        ))}
      </span>
    </div>
  );
}

interface CellsProps {
  readonly cluster: Cluster;
  readonly node: SimulatedNode;
  readonly count: number;
}

/** The last log entries. Those that the node knows to be committed are filled. */
function Cells({ cluster, node, count }: CellsProps) {
  const { cells, commitIndex } = cluster.tail(node.id);
  return (
    <span class="cells" aria-hidden="true">
      {cells.slice(-count).map(({ index, term, text }) => (
        <span key={`${index}/${term}`} data-confirmed={index <= commitIndex}>
          {text}
        </span>
      ))}
    </span>
  );
}
