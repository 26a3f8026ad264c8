/* Messages about nodes that a configuration lists, but that were never added to the cluster. */
import type { Members } from '@bellwether/cluster';
import type { NodeId } from '@bellwether/raft';
import { ownConfigFile, shellWord } from '../../common/printed-commands.ts';
import { serverIdOf } from '../../common/server-id.ts';
import { nameOf } from '../../remote/ask-word.ts';
import { CHANGE_REQUIREMENTS } from '../../remote/growth-steps.ts';
import type { MemberConfig, NodeConfig } from '../node-config.ts';
import { configuredAddress, configuredPeer } from '../own-address.ts';

/** The command that adds a member, or corrects its addresses. */
export function addCommand(member: MemberConfig): string {
  const { id, clientAddress, clientPort, role } = member;
  const client =
    clientAddress && clientPort
      ? nameOf({ host: clientAddress, port: clientPort })
      : (clientPort ?? 'PORT');
  const learner = role === 'learner' ? ' --learner' : '';
  return `bellwether members add ${serverIdOf(id)} ${nameOf(member)} --client ${client}${learner}`;
}

/** For a node without data: how to add it to the cluster of `peer`. */
export function additionAdvice(config: NodeConfig, peer: NodeId): string | undefined {
  const own = config.members.find(({ id }) => id === config.nodeId);
  if (own === undefined) return undefined;
  const [server, file] = [configuredPeer(config, peer), ownConfigFile()];
  const { port, tls } = configuredAddress(config);
  const command = [
    addCommand({ ...own, clientPort: own.clientPort ?? port }),
    `--server ${server ? nameOf(server) : 'HOST:PORT'}`,
    ...(tls && file ? [`--config ${shellWord(file)}`] : []),
  ];
  return `run "${command.join(' ')}". ${CHANGE_REQUIREMENTS}`;
}

/** For a member. After a change of the members, a listed node may have been removed on purpose. */
export function unaddedPeers(config: NodeConfig, current: Members | undefined): string | undefined {
  if (current?.version !== 0 || current.members.every(({ id }) => id !== config.nodeId))
    return undefined;
  const unadded = config.members.filter(({ id }) => current.members.every((it) => it.id !== id));
  if (unadded.length === 0) return undefined;
  const commands = unadded
    .map((it) => ({ ...it, clientPort: it.clientPort ?? configuredPeer(config, it.id)?.port }))
    .map((member) => `"${addCommand(member)}"`)
    .join(' and ');
  const fault = `the configuration of node ${serverIdOf(config.nodeId)} lists nodes that are not members, and have no copy of its data`;
  return `${fault}: run ${commands}. ${CHANGE_REQUIREMENTS}`;
}
