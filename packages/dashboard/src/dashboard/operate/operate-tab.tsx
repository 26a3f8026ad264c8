import { Notice } from '../../ui/index.ts';
import type { Parts } from '../link/parts.ts';
import { useStore } from '../link/store.ts';
import { AddNode } from './add-node.tsx';
import { TransferLeadership } from './transfer-leadership.tsx';
import { RemoveNode } from './remove-node.tsx';

export function OperateTab(parts: Parts) {
  const who = useStore(parts.api.who);
  const { cluster } = parts.state;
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
          <RemoveNode {...parts} cluster={cluster} />
        </div>
        <AddNode {...parts} cluster={cluster} />
      </div>
    </>
  );
}
