import type { NodeId } from '@bellwether/raft';
import { Button, Choice } from '../../ui/index.ts';
import type { Act, LinkActKind } from '../model/acts.ts';
import type { Cluster } from '../model/cluster.ts';
import type { LinkState } from '../model/conditions.ts';

interface FaultsProps {
  readonly cluster: Cluster;
  readonly chosen: NodeId;
  readonly onAct: (act: Act) => void;
}

/** Fault controls for the selected node. */
export function Faults({ cluster, chosen, onAct }: FaultsProps) {
  const node = cluster.nodes[chosen - 1]!;
  const { conditions } = cluster;
  const isDead = node.process === undefined;
  const isFrozen = node.process?.consensus.isPaused ?? false;
  const isIsolated = conditions.isIsolated(chosen);
  const hasSlowDisk = conditions.hasSlowDisk(chosen);
  const act = (kind: Extract<Act, { node: NodeId }>['kind']) => () => onAct({ kind, node: chosen });
  return (
    <div class="faults">
      <Button kind={isDead ? 'main' : 'danger'} onClick={act(isDead ? 'start' : 'kill')}>
        {isDead ? 'Start' : 'Kill'}
      </Button>
      <Button pressed={isFrozen} disabled={isDead} onClick={act(isFrozen ? 'thaw' : 'freeze')}>
        Freeze
      </Button>
      <Button pressed={isIsolated} onClick={act(isIsolated ? 'rejoin' : 'isolate')}>
        {' '}
        Isolate{' '}
      </Button>
      <Button pressed={hasSlowDisk} onClick={act(hasSlowDisk ? 'goodDisk' : 'slowDisk')}>
        Slow disk
      </Button>
      <details>
        <summary>Links</summary>
        <ul>
          {cluster.nodes
            .filter(({ id }) => id !== chosen)
            .flatMap(({ id }) => [
              <LinkChoice key={`to ${id}`} {...{ cluster, onAct }} from={chosen} to={id} />,
              <LinkChoice key={`from ${id}`} {...{ cluster, onAct }} from={id} to={chosen} />,
            ])}
        </ul>
      </details>
    </div>
  );
}

const STATES: readonly { readonly value: LinkState; readonly text: string }[] = [
  { value: 'good', text: 'normal' },
  { value: 'slow', text: 'slow' },
  { value: 'cut', text: 'cut' },
];
const ACTS: Readonly<Record<LinkState, LinkActKind>> = { good: 'mend', slow: 'slow', cut: 'cut' };

interface LinkChoiceProps extends Omit<FaultsProps, 'chosen'> {
  readonly from: NodeId;
  readonly to: NodeId;
}

/** Controls one direction of a link. */
function LinkChoice({ cluster, from, to, onAct }: LinkChoiceProps) {
  return (
    <li>
      <span>
        {from} → {to}
      </span>
      <Choice
        label={`From node ${from} to node ${to}`}
        options={STATES}
        value={cluster.conditions.link(from, to)}
        onChoose={(state) => onAct({ kind: ACTS[state], from, to })}
      />
    </li>
  );
}
