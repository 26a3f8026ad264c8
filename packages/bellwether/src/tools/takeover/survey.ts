import { meetsEveryQuorum } from './old-members.ts';
import { type Gone, isGone, type NodeStatus, type Plan } from './commands.ts';
import type { RemoteNode } from './remote-node.ts';

/** The operator's options. */
export interface Terms extends Gone {
  /** See `clusterText`. */
  readonly cluster: string;
  /** Whether the last writes may be lost if the logs of a majority cannot be read. */
  readonly loss: 'refused' | 'accepted';
}

export interface Survey {
  /** The nodes that answered. */
  readonly nodes: readonly NodeStatus[];
  /** What blocks a takeover, or is wrong after it. */
  readonly problems: readonly string[];
  /** Whether the logs of a majority can be read. */
  readonly isComplete: boolean;
  /** The plan of a takeover that has happened on any node. */
  readonly plan: Plan | undefined;
}

export const LOSS_REFUSED =
  'the nodes cannot read the logs of a majority of the old servers, and a leader that stops may not send its last writes: ' +
  'specify the logs with "follow --zookeeper-data", or stop the writers first and add --accept-loss';

/** Queries the status of every node, without changing anything. */
export async function survey(remotes: readonly RemoteNode[], terms: Terms): Promise<Survey> {
  const answers = await Promise.all(
    remotes.map(async (remote) => {
      const status = await remote.command('status', terms).catch((error: Error) => error.message);
      if (typeof status === 'string' || status.node === remote.id) return status;
      return `node ${status.node} answers at the address of node ${remote.id}`;
    }),
  );
  const nodes = answers.filter((answer) => typeof answer !== 'string');
  const problems = answers.filter((answer) => typeof answer === 'string');
  const plan = nodes.find((node) => node.plan !== undefined)?.plan;
  if (plan !== undefined) {
    return {
      nodes,
      plan,
      isComplete: plan.isComplete,
      problems: [...problems, ...problemsAfter(nodes)],
    };
  }
  const members = nodes.find((node) => node.members !== undefined)?.members;
  const isComplete = meetsEveryQuorum(
    nodes.flatMap(({ logs }) => logs),
    members,
    nodes[0]?.servers.length ?? 0,
  );
  problems.push(
    ...nodes.flatMap((node) => problemsOfNode(node, nodes, terms)),
    ...problemsOfServers(nodes, terms),
  );
  if (problems.length === 0 && !isComplete && terms.loss === 'refused') problems.push(LOSS_REFUSED);
  return { nodes, plan, isComplete, problems };
}

/** The old servers that some node finds running. */
export function runningServers(nodes: readonly NodeStatus[]): readonly string[] {
  const running = nodes
    .flatMap(({ servers }) => servers)
    .filter(({ presence }) => presence === 'running');
  return [...new Set(running.map(({ name }) => name))];
}

function problemsOfNode(
  status: NodeStatus,
  all: readonly NodeStatus[],
  terms: Terms,
): readonly string[] {
  const { node, cluster, members, servers, phase, trouble } = status;
  if (cluster !== terms.cluster)
    return [
      `node ${node} would bootstrap ${cluster}, not ${terms.cluster}: restart it with these members`,
    ];
  if (namesAt(status) !== namesAt(all[0]!)) {
    return [
      `node ${node} follows ${namesAt(status)}, not ${namesAt(all[0]!)}: give every node the same HOSTS`,
    ];
  }
  if (members !== undefined && members.count > servers.length) {
    return [
      `node ${node} was given ${servers.length} of the ${members.count} old servers: list all of them`,
    ];
  }
  // Once the ensemble has lost its leader, one copy is enough.
  const isLed = all.some((other) => other.phase === 'following');
  const isInOrder = isLed ? phase === 'following' : all.some(({ copy }) => copy !== undefined);
  return isInOrder ? [] : [`node ${node} is not following: ${trouble}`];
}

const namesAt = ({ servers }: NodeStatus): string =>
  servers
    .map(({ name }) => name)
    .sort()
    .join(',');

function problemsOfServers(nodes: readonly NodeStatus[], terms: Terms): readonly string[] {
  const sightings = nodes.flatMap(({ servers }) => servers);
  const names = [...new Set(sightings.map(({ name }) => name))];
  const isVisible = (name: string): boolean => {
    const own = sightings.filter((each) => each.name === name);
    return (
      own.some((each) => each.wasSeenRunning) && own.every((each) => each.presence !== 'silent')
    );
  };
  return names
    .filter((name) => !isVisible(name) && !isGone(name, terms))
    .map(
      (name) =>
        `${name} does not answer at its election port, so its stop cannot be detected: if it is permanently down, add --gone ${name}`,
    );
}

function problemsAfter(nodes: readonly NodeStatus[]): readonly string[] {
  return [
    ...runningServers(nodes).map(
      (name) => `ZooKeeper is running again at ${name}: stop it, and disable it`,
    ),
    ...nodes
      .filter(({ phase }) => phase !== 'serving')
      .map(
        ({ node, plan }) =>
          `node ${node} is not serving yet${plan ? '' : ': run this command again'}`,
      ),
  ];
}
