import { useState } from 'preact/hooks';
import { Button, Panel } from '../../ui/index.ts';
import type { Parts } from '../link/parts.ts';
import type { ClusterSeen } from '../link/messages.ts';
import { CommandLine } from './command-line.tsx';
import { Outcome } from './outcome.tsx';
import { targetOf } from './servers.ts';
import { useChange } from './use-change.ts';

/** The equivalent of `bellwether transfer`. The request goes to the leader. */
export function TransferLeadership(props: Parts & { readonly cluster: ClusterSeen }) {
  const { link, api, state, cluster } = props;
  const [wanted, setWanted] = useState('');
  const change = useChange();
  const leader = state.live?.view.leader ?? null;
  const others = cluster.health.nodes.filter(
    ({ node, role }) => node !== leader && role === 'voter',
  );
  const submit = (event: Event): void => {
    event.preventDefault();
    change.run(async () => {
      const address = leader === null ? undefined : link.addresses.get(leader);
      const body = wanted === '' ? {} : { to: Number(wanted) };
      const answer = await api.change<{ leader: number }>('transfer', body, address);
      // The target is the leader and no longer appears in the list.
      setWanted('');
      return `Node ${answer.leader} is now the leader.`;
    });
  };
  const to = wanted === '' ? '' : ` --to ${wanted}`;
  return (
    <Panel title="Transfer leadership">
      <form class="stack" onSubmit={submit}>
        <p class="muted">
          {leader === null ? 'There is no leader.' : `Node ${leader} is the leader.`} Clients notice
          a pause of a few milliseconds.
        </p>
        <div class="row">
          <select
            aria-label="New leader"
            value={wanted}
            onChange={({ currentTarget }) => setWanted(currentTarget.value)}
          >
            <option value="">best available node</option>
            {others.map(({ node }) => (
              <option key={node} value={String(node)}>
                node {node}
              </option>
            ))}
          </select>
          <Button
            kind="main"
            type="submit"
            disabled={leader === null || change.phase === 'running'}
          >
            {' '}
            Transfer{' '}
          </Button>
        </div>
        <Outcome change={change} />
        <CommandLine command={`bellwether transfer${to} ${targetOf(cluster)}`} />
      </form>
    </Panel>
  );
}
