import { useState } from 'preact/hooks';
import { Button, Panel } from '../../ui/index.ts';
import type { Parts } from '../link/parts.ts';
import type { ClusterSeen } from '../link/messages.ts';
import { CommandLine, quoted } from './command-line.tsx';
import { Outcome } from './outcome.tsx';
import { targetOf } from './servers.ts';
import { useChange } from './use-change.ts';

const EMPTY = { id: '', address: '', client: '', learner: false };

/** The equivalent of `bellwether members add`. */
export function AddNode({ api, cluster }: Parts & { readonly cluster: ClusterSeen }) {
  const [node, setNode] = useState(EMPTY);
  const change = useChange();
  const { id, address, client, learner } = node;
  const submit = (event: Event): void => {
    event.preventDefault();
    change.run(async () => {
      const body = { change: 'add', id: Number(id), address, client, learner };
      return (await api.change<{ notes: string[] }>('members', body)).notes.join('\n');
    });
  };
  const field = (name: 'id' | 'address' | 'client', label: string, placeholder: string) => (
    <label>
      {label}
      <input
        value={node[name]}
        placeholder={placeholder}
        inputMode={name === 'id' ? 'numeric' : undefined}
        pattern={name === 'id' ? '\\d+' : undefined}
        required
        onInput={({ currentTarget }) => setNode({ ...node, [name]: currentTarget.value })}
      />
    </label>
  );
  const words = [id || 'ID', address || 'HOST:PORT', '--client', client || 'PORT'].map(quoted);
  const command = [
    'bellwether members add',
    ...words,
    ...(learner ? ['--learner'] : []),
    targetOf(cluster),
  ];
  return (
    <Panel title="Add a node">
      <form class="form" onSubmit={submit}>
        <p class="muted">
          Start the new node with <code>join: true</code>, before or after adding it. It becomes a
          voter once it has caught up.
        </p>
        {field('id', 'Node ID', '4')}
        {field('address', 'Peer address', 'db4.example:2888')}
        {field('client', 'Client address or port', '2181')}
        <label class="check">
          <input
            type="checkbox"
            checked={learner}
            onChange={({ currentTarget }) => setNode({ ...node, learner: currentTarget.checked })}
          />
          Add as a learner (non-voting)
        </label>
        <div class="row">
          <Button kind="main" type="submit" disabled={change.phase === 'running'}>
            Add
          </Button>
        </div>
        <Outcome change={change} />
        <CommandLine command={command.join(' ')} />
      </form>
    </Panel>
  );
}
