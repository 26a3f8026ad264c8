import { useState } from 'preact/hooks';
import { Button, Panel } from '../../ui/index.ts';
import type { Parts } from '../link/parts.ts';
import type { ClusterSeen } from '../link/messages.ts';
import { CommandLine } from './command-line.tsx';
import { Outcome } from './outcome.tsx';
import { targetOf } from './servers.ts';
import { useChange } from './use-change.ts';

/** The equivalent of `bellwether members remove`. */
export function RemoveNode({ api, cluster }: Parts & { readonly cluster: ClusterSeen }) {
  const [wanted, setWanted] = useState('');
  const [isConfirmed, setIsConfirmed] = useState(false);
  const change = useChange();
  const members = cluster.health.nodes.filter(({ node, role }) => node !== null && role !== null);
  const submit = (event: Event): void => {
    event.preventDefault();
    if (!isConfirmed) return setIsConfirmed(true);
    setIsConfirmed(false);
    change.run(async () => {
      const body = { change: 'remove', ids: [Number(wanted)] };
      return (await api.change<{ notes: string[] }>('members', body)).notes.join('\n');
    });
  };
  const choose = (id: string): void => {
    setWanted(id);
    setIsConfirmed(false);
  };
  return (
    <Panel title="Remove a node">
      <form class="stack" onSubmit={submit}>
        <p class="muted">The node may be running or down. A leader transfers leadership first.</p>
        <div class="row">
          <select
            aria-label="Node to remove"
            value={wanted}
            required
            onChange={({ currentTarget }) => choose(currentTarget.value)}
          >
            <option value="">choose a node</option>
            {members.map(({ node }) => (
              <option key={node} value={String(node)}>
                node {node}
              </option>
            ))}
          </select>
          <Button kind="danger" type="submit" disabled={change.phase === 'running'}>
            {isConfirmed ? `Yes, remove node ${wanted}` : 'Remove'}
          </Button>
        </div>
        <Outcome change={change} />
        <CommandLine command={`bellwether members remove ${wanted || 'ID'} ${targetOf(cluster)}`} />
      </form>
    </Panel>
  );
}
