import { Notice, Panel } from '../../ui/index.ts';
import type { ClusterSeen } from '../link/messages.ts';
import type { Parts } from '../link/parts.ts';
import { useStore } from '../link/store.ts';
import { AddNode } from './add-node.tsx';
import { CommandLine, quoted } from './command-line.tsx';
import { targetOf } from './servers.ts';
import { TransferLeadership } from './transfer-leadership.tsx';
import { RemoveNode } from './remove-node.tsx';

export function OperateTab(parts: Parts) {
  const who = useStore(parts.api.who);
  const { cluster, group } = parts.state;
  const refused = who?.changes ?? undefined;
  if (cluster === undefined) return <p class="muted">Loading …</p>;
  return (
    <>
      {refused !== undefined && (
        <Notice tone="warn">
          <strong>You cannot transfer leadership from this page: {refused}.</strong>
          <span>Run the command below from a machine that is allowed to make changes.</span>
        </Notice>
      )}
      <div class="charts">
        <div class="stack">
          <TransferLeadership {...parts} cluster={cluster} />
          {group === '' && <RemoveNode {...parts} cluster={cluster} />}
        </div>
        {group === '' ? (
          <AddNode {...parts} cluster={cluster} />
        ) : (
          <MoveGroup group={group} cluster={cluster} />
        )}
      </div>
    </>
  );
}

function MoveGroup({ group, cluster }: { readonly group: string; readonly cluster: ClusterSeen }) {
  const nodes = cluster.health.nodes.flatMap(({ node }) => node ?? []).join(',');
  return (
    <Panel title="Move the group">
      <div class="stack">
        <p class="muted">
          To choose other nodes for this group, run this command with their ids. To add or remove a
          node of the cluster, select the default group.
        </p>
        <CommandLine
          command={`bellwether groups move ${quoted(group)} --nodes ${nodes} ${targetOf(cluster)}`}
        />
      </div>
    </Panel>
  );
}
