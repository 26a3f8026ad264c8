import { Tag, type Tone } from '../../ui/index.ts';
import { count, duration, realAddress, size } from '../format.ts';
import type { ClusterSeen, LiveNode, NodeHealth, NodeSeen } from '../link/messages.ts';
import { type Naming, useNaming } from '../naming.ts';
import { type Column, Table } from '../parts/table.tsx';

interface Row {
  readonly health: NodeHealth;
  readonly state: string;
  readonly seen: NodeSeen | undefined;
  readonly isLeader: boolean;
  readonly hasWitness: boolean;
  /** The node's last known commit index. */
  readonly index: number | undefined;
}

export function rowsOf(cluster: ClusterSeen, live: LiveNode): readonly Row[] {
  // Heartbeats carry the index of the default group.
  const heard = live.view.group === undefined ? live.health?.nodes : undefined;
  return cluster.health.nodes.map((health, at): Row => {
    const seen = cluster.nodes.find(({ node }) => node === health.node);
    const reported = heard?.find(({ node }) => node === health.node);
    const isLeader = health.node !== null && health.node === live.view.leader;
    const isThere = health.state !== 'silent';
    return {
      health,
      // After a failover, the page may talk to a node of an older release.
      state: cluster.states?.[at] ?? health.state,
      seen,
      isLeader,
      hasWitness: cluster.health.witness !== undefined,
      index: isThere ? (reported?.commit ?? seen?.view.applied) : undefined,
    };
  });
}

export function NodesTable({
  cluster,
  live,
}: {
  readonly cluster: ClusterSeen;
  readonly live: LiveNode;
}) {
  const naming = useNaming();
  return (
    <Table
      label={`${naming.heading}s`}
      columns={columnsOf(naming)}
      rows={rowsOf(cluster, live)}
      keyOf={({ health }) => `${health.node} ${health.clients}`}
    />
  );
}

const columnsOf = ({ heading, short }: Naming): readonly Column<Row>[] => [
  {
    title: heading,
    cell: ({ health }) => {
      const name = health.node === null ? '?' : short(health.node);
      const address = realAddress(health.clients);
      return (
        <span class="node-name">
          <strong class="user-text">{name}</strong>
          {address !== name && <span class="muted mono">{address}</span>}
        </span>
      );
    },
  },
  { title: 'Role', cell: (row) => <Tag tone={toneOf(row)}>{roleOf(row)}</Tag> },
  { title: 'State', cell: ({ state }) => state },
  {
    title: 'Log index',
    kind: 'number',
    cell: ({ index, health }) => (
      <>
        {index === undefined ? '–' : count(index)}
        {(health.behind ?? 0) > 0 && <Tag tone="warn">{count(health.behind ?? 0)} behind</Tag>}
      </>
    ),
  },
  {
    title: 'Response time',
    kind: 'number',
    cell: ({ seen }) => orDash(seen?.answerMs, duration),
  },
  {
    title: 'Disk free',
    kind: 'number',
    cell: ({ seen }) => orDash(seen?.view.disk?.freeBytes, size),
  },
  { title: 'Version', kind: 'number', cell: ({ seen }) => seen?.version ?? '–' },
];

function orDash(value: number | null | undefined, format: (value: number) => string): string {
  return typeof value === 'number' ? format(value) : '–';
}

export function toneOf({ isLeader, health }: Row): Tone {
  if (isLeader) return 'accent';
  return health.state === 'silent' ? 'bad' : 'plain';
}

export function roleOf({ isLeader, hasWitness, health }: Row): string {
  if (isLeader) return 'leader';
  // A lost voter of a pair is listed as joining.
  if (hasWitness && health.state === 'silent') return 'down';
  if (health.phase === 'joins') return 'joining';
  if (health.phase === 'leaves') return 'leaving';
  if (health.role === null) return 'not a member';
  if (health.role === 'learner') return 'learner';
  return health.state === 'silent' ? 'down' : 'follower';
}
