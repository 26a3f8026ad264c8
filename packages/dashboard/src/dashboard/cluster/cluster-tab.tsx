import { Notice, Panel } from '../../ui/index.ts';
import type { Parts } from '../link/parts.ts';
import { count, duration } from '../format.ts';
import type { ClusterSeen, LiveNode } from '../link/messages.ts';
import { useNaming } from '../naming.ts';
import { Facts } from '../parts/facts.tsx';
import { ClusterMap } from './cluster-map.tsx';
import { ConnectivityTable } from './connectivity-table.tsx';
import { NodesTable } from './nodes-table.tsx';

export function ClusterTab({ state }: Parts) {
  const { live, cluster } = state;
  const { heading } = useNaming();
  if (live === undefined) return <p class="muted">Connecting …</p>;
  return (
    <>
      <Headline live={live} cluster={cluster} />
      {cluster !== undefined && (
        <>
          {cluster.health.nodes.length > 1 && (
            <Panel title="Connectivity">
              <div class="connections">
                <ClusterMap cluster={cluster} live={live} />
                <ConnectivityTable cluster={cluster} />
              </div>
            </Panel>
          )}
          <Panel title={`${heading}s`}>
            <NodesTable cluster={cluster} live={live} />
          </Panel>
        </>
      )}
    </>
  );
}

interface Known {
  readonly live: LiveNode;
  readonly cluster: ClusterSeen | undefined;
}

/**
 * Summarizes the cluster's state and problems. The leader is known before the health check ends.
 */
function Headline({ live, cluster }: Known) {
  const { leader, term } = live.view;
  const { title } = useNaming();
  const health = cluster?.health;
  const problems = health?.problems ?? [];
  const sinceMs = health?.leader?.node === leader ? health?.leader?.sinceMs : undefined;
  const isDown = leader === null || (health?.status === 'down' && health.leader !== null);
  const tone = isDown ? 'bad' : (health?.status ?? 'well') === 'well' ? 'good' : 'warn';
  return (
    <section class="headline" data-tone={tone} aria-label="Cluster status">
      <h1 class="user-text" aria-live="polite">
        {leader === null ? 'No leader: writes are blocked' : `${title(leader)} is the leader`}
        {leader !== null && <small>{summaryOf(health)}</small>}
      </h1>
      <Facts
        facts={[
          ['Term', count(term)],
          ['Leader for', sinceMs ? duration(Math.max(0, live.atMs - sinceMs)) : '–'],
          ['Voters up', cluster === undefined ? '–' : votersText(cluster)],
          [
            'Can tolerate losing',
            health === undefined || (health.leader === null && health.tolerance >= 0)
              ? '–'
              : canLose(health.tolerance),
          ],
          ...(health === undefined ? [] : witnessFacts(health)),
        ]}
      />
      {health?.program?.summary && (
        <p class="user-text" aria-label="Program">
          {capital(health.program.summary)}
        </p>
      )}
      {problems.map(({ what, advice }) => (
        <Notice key={what} tone={leader === null ? 'bad' : 'warn'}>
          <strong>{capital(what)}</strong>
          <span>{capital(advice)}</span>
        </Notice>
      ))}
      {health?.notes?.map((note) => (
        <Notice key={note} tone="warn">
          <span>{capital(note)}</span>
        </Notice>
      ))}
    </section>
  );
}

function votersText({ health, votersUp = health.votersAlive }: ClusterSeen): string {
  const working = votersUp > health.votersAlive ? ` (${health.votersAlive} working)` : '';
  return `${votersUp} of ${health.voters}${working}`;
}

function witnessFacts({ witness, leader, voters }: ClusterSeen['health']): [string, string][] {
  if (witness === undefined) return [];
  return [
    ['Copies of a write', leader === null ? '–' : count(Math.floor(voters / 2) + 1)],
    ['Witness', witness.problem === null ? 'usable' : 'unusable'],
  ];
}

function summaryOf(health: ClusterSeen['health'] | undefined): string {
  if (health === undefined) return 'Checking …';
  if (health.status === 'well') return 'Healthy';
  const { length } = health.problems;
  return length === 1 ? '1 problem' : `${length} problems`;
}

function canLose(tolerance: number): string {
  if (tolerance < 0) return 'quorum lost';
  return tolerance === 1 ? '1 voter' : `${tolerance} voters`;
}

const capital = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);
