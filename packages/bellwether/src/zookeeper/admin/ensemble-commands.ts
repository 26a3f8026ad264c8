import { lastZxid } from '@bellwether/coordination';
import { NO_NODE } from '@bellwether/raft';
import { leaderIdAmong, serverIdOf } from '../../common/server-id.ts';
import { memberLines } from '../../node/members/member-note.ts';
import type { MemberConfig } from '../../node/node-config.ts';
import { isObserver, nodeIdsOf } from '../../node/reports/node-report.ts';
import type { JsonFields } from '../../remote/admin/ask-admin.ts';
import type { Inspection } from '../reports/inspection.ts';
import type { ServerConfig } from '../server-config.ts';
import type { ReportCommand } from './server-commands.ts';
/* ZooKeeper's commands about the node's role in the ensemble. */

export const ENSEMBLE_COMMANDS: readonly ReportCommand[] = [
  { names: ['initial_configuration', 'icfg'], when: 'serving', run: initialConfiguration },
  { names: ['leader', 'lead'], when: 'serving', run: leader },
  { names: ['observers', 'obsr'], when: 'serving', run: observers },
  { names: ['observer_connection_stat_reset', 'orst'], when: 'serving', run: () => ({}) },
  { names: ['voting_view'], when: 'serving', run: votingView },
  { names: ['zabstate'], when: 'always', run: zabState },
];

function initialConfiguration(inspection: Inspection): JsonFields {
  const lines = isAlone(inspection) ? [] : memberLines(inspection.members);
  return { initial_configuration: lines.length === 0 ? null : `${lines.join('\n')}\n` };
}

function leader(inspection: Inspection): JsonFields {
  const { status, members } = inspection;
  if (status === undefined || isAlone(inspection)) return { error: 'server is not initialized' };
  const { leaderId, role } = status.leadership;
  const member = members.find(({ id }) => id === leaderId);
  const leader = leaderIdAmong(nodeIdsOf(inspection), leaderId);
  return { is_leader: role === 'leader', leader_id: leader, leader_ip: member?.host ?? '' };
}

/** The learners that are in sync. Only the leader knows them. */
function observers({ status, members }: Inspection): JsonFields {
  const isLeader = status?.leadership.role === 'leader';
  const learners = isLeader
    ? status.raft.progress.filter(({ nodeId }) => isObserver(nodeId, status, members))
    : [];
  const synced = learners.filter(({ recentlyActive, state }) => {
    return recentlyActive && state === 'replicate';
  });
  return {
    synced_observers: synced.length,
    observers: synced.map(({ nodeId, match, next }) => ({
      remote_socket_address: addressOf(members.find(({ id }) => id === nodeId)),
      sid: serverIdOf(nodeId),
      queued_packets: Math.max(0, next - 1 - match),
      last_zxid: match,
    })),
  };
}

function votingView({ status, members: all, settings }: Inspection): JsonFields {
  const voters = status?.raft.membership.voters ?? [];
  const members = all.filter(({ id }) => voters.includes(id));
  if (members.length < 2) return { current_config: {} };
  const view = (member: MemberConfig): JsonFields => ({
    server_addresses: [addressOf(member)],
    election_addresses: [electionAddressOf(member)],
    client_address: clientAddressOf(
      member.id === settings.nodeId ? ownClientSide(settings) : member,
    ),
    learner_type: 'participant',
  });
  return {
    current_config: Object.fromEntries(
      members.map((member) => [serverIdOf(member.id), view(member)]),
    ),
  };
}

/** Raft's term and index take the place of the epoch and the counter of ZooKeeper's zxid. */
function zabState(inspection: Inspection): JsonFields {
  const { status, settings, coordinator } = inspection;
  if (status === undefined || isAlone(inspection)) return { voting: false, zabstate: '' };
  const { raft, leadership } = status;
  const own = inspection.members.find(({ id }) => id === settings.nodeId);
  const zxid = lastZxid(coordinator);
  return {
    myid: serverIdOf(settings.nodeId),
    is_leader: leadership.role === 'leader',
    quorum_address: own === undefined ? '' : addressesJson(own.host, own.port),
    election_address:
      own === undefined ? '' : addressesJson(own.host, own.electionPort ?? own.port),
    client_address: clientAddressOf(ownClientSide(settings)),
    voting: raft.membership.voters.includes(raft.id),
    last_zxid: `0x${zxid.toString(16)}`,
    zab_epoch: raft.term,
    zab_counter: zxid,
    zabstate: phaseOf(
      leadership.leaderId === NO_NODE,
      leadership.isServing && !inspection.replica.isCatchingUp,
    ),
  };
}

function phaseOf(isLeaderless: boolean, isServing: boolean): string {
  if (isLeaderless) return 'election';
  return isServing ? 'broadcast' : 'synchronization';
}

function isAlone({ members }: Inspection): boolean {
  return members.length < 2;
}

/** ZooKeeper allows several addresses per member; this is its output for a member with one. */
function addressesJson(host: string, port: number): JsonFields {
  const address = hostAndPort(host, port);
  return {
    empty: false,
    all_addresses: [address],
    wildcard_addresses: [`0.0.0.0:${port}`],
    all_ports: [port],
    all_host_strings: [host],
    reachable_address: address,
    all_reachable_addresses: [address],
    all_reachable_addresses_or_all: [address],
    reachable_or_one: address,
    one: address,
  };
}

function addressOf(member: MemberConfig | undefined): string {
  return member === undefined ? '' : hostAndPort(member.host, member.port);
}

function electionAddressOf({ host, port, electionPort }: MemberConfig): string {
  return hostAndPort(host, electionPort ?? port);
}

function hostAndPort(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

type ClientSide = Pick<MemberConfig, 'clientAddress' | 'clientPort'>;

function ownClientSide({ client: { address, port } }: ServerConfig): ClientSide {
  return { clientAddress: address, clientPort: port };
}

function clientAddressOf({ clientAddress, clientPort }: ClientSide): string {
  return clientPort === undefined ? '' : `${clientAddress ?? '0.0.0.0'}:${clientPort}`;
}
