import { realAddress } from '../format.ts';
import type { ContenderRow } from '../link/messages.ts';
import { When } from '../parts/when.tsx';

interface SinceProps {
  readonly row: ContenderRow;
  readonly isHolder: boolean;
  readonly nowMs: number;
}

/** When a holder acquired its lock, or else when the lock was requested. */
export function Since({ row: { heldSinceMs, requestedMs }, isHolder, nowMs }: SinceProps) {
  if (heldSinceMs !== null) return <When atMs={heldSinceMs} nowMs={nowMs} />;
  if (requestedMs === null) return <span class="muted">–</span>;
  return (
    <span>
      {isHolder && <span class="muted">requested </span>}
      <When atMs={requestedMs} nowMs={nowMs} />
    </span>
  );
}

export function Address({ row: { session } }: { readonly row: ContenderRow }) {
  if (session === null) return <span class="muted">–</span>;
  if (session.address === null) {
    return (
      <span class="muted" title="The client is disconnected, or its node has not answered.">
        unknown
      </span>
    );
  }
  return <span class="mono">{realAddress(session.address) ?? '–'}</span>;
}
