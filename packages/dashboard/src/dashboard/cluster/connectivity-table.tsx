import { duration } from '../format.ts';
import type { ClusterSeen, NodeSeen } from '../link/messages.ts';
import { useNaming } from '../naming.ts';

/** Shows, for each pair of nodes, how long ago the row's node last heard from the column's. */
export function ConnectivityTable({ cluster }: { readonly cluster: ClusterSeen }) {
  const { noun, short, name } = useNaming();
  const ids = cluster.health.nodes.flatMap(({ node }) => (node === null ? [] : [node]));
  return (
    <div class="connectivity-box" style={{ '--columns': ids.length + 1 }}>
      <p class="muted">Time since each {noun} last received a message from each peer.</p>
      <div class="scrolls" tabIndex={0} role="group" aria-label="Connectivity">
        <table class="connectivity">
          <thead>
            <tr>
              <td />
              {ids.map((id) => (
                <th key={id} scope="col">
                  from <span>{short(id)}</span>
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {ids.map((id) => {
              const seen = cluster.nodes.find(({ node }) => node === id);
              return (
                <tr key={id}>
                  <th scope="row">{name(id)}</th>
                  {ids.map((other) => (
                    <ConnectivityCell key={other} seen={seen} other={other} isSelf={other === id} />
                  ))}
                </tr>
              );
            })}
          </tbody>
        </table>
      </div>
    </div>
  );
}

interface CellProps {
  readonly seen: NodeSeen | undefined;
  readonly other: number;
  readonly isSelf: boolean;
}

function ConnectivityCell({ seen, other, isSelf }: CellProps) {
  const { name } = useNaming();
  if (isSelf) return <td class="muted">·</td>;
  if (seen === undefined) return <td class="muted">?</td>;
  const peer = seen.view.peers.find(({ node }) => node === other);
  if (peer?.connected !== true) return <td data-tone="bad">no connection</td>;
  const { silentMs, link } = peer;
  if (link?.state === 'relayed')
    return <td data-tone="warn">via {link.via.map(name).join(', ')}</td>;
  if (silentMs === null) return <td data-tone="warn">no messages yet</td>;
  return <td data-tone={seen.unheard?.includes(other) ? 'warn' : 'good'}>{duration(silentMs)}</td>;
}
