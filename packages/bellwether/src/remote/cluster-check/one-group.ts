import { linkProblem } from './bad-links.ts';
import type { ClusterHealth } from './cluster-health.ts';
import type { GroupHealth, GroupMember } from './group-health.ts';
import { groupProblems } from './group-problems.ts';
import type { NodeHealth } from './node-health.ts';
import type { Finding } from './problem.ts';
import { silence } from './problems.ts';
import { SERVER_VOICE } from './wording/voice.ts';
import { worded } from './wording/worded.ts';

const STATUS = {
  healthy: 'well',
  degraded: 'impaired',
  down: 'down',
  unknown: 'impaired',
} as const;

/** The health of one named group, in the form that the default group's has. */
export function healthOfGroup(
  cluster: ClusterHealth,
  group: GroupHealth,
  voice = SERVER_VOICE,
): ClusterHealth {
  const { name, state, leader, voters, votersAlive, tolerance, toleranceMax } = group;
  const nodes = group.members.map((member) => replicaHealth(member, group, cluster.nodes));
  const clients = nodes.find(({ node }) => node === leader)?.clients ?? null;
  const isMember = (id: number): boolean => nodes.some(({ node }) => node === id);
  const badLinks = cluster.badLinks.filter((link) => link.nodes.every(isMember));
  const { witness } = cluster;
  const shared = [
    ...(voters === 2 ? cluster.problems.filter((it) => it.code === 'witnessUnusable') : []),
    ...badLinks.map(linkProblem),
  ];
  const own = groupProblems(group, { ...cluster, isServing: cluster.leader !== null });
  const silent = cluster.nodes
    .filter(({ node }) => node !== null && isMember(node))
    .flatMap((health) => silence({ health }));
  const findings: readonly Finding[] = [...own, ...silent, ...shared];
  return {
    status: state === 'healthy' && shared.length > 0 ? 'impaired' : STATUS[state],
    group: name,
    leader: state === 'down' ? null : { node: leader, clients, sinceMs: null },
    voters,
    votersAlive,
    tolerance,
    toleranceMax,
    ...(witness && { witness }),
    nodes,
    badLinks,
    plaintextLinks: null,
    linksInClear: null,
    placement: null,
    problems: findings.map((finding) => worded(finding, voice)),
  };
}

function replicaHealth(
  member: GroupMember,
  { nodes, servers, leader }: GroupHealth,
  hosts: readonly NodeHealth[],
): NodeHealth {
  const { node, role, state } = member;
  const host = hosts.find((it) => it.node === node);
  const isParticipant = role === 'voter' || host?.role === 'voter' || host?.phase === 'joins';
  const mode = node === leader ? 'leader' : isParticipant ? 'follower' : 'observer';
  return {
    ...member,
    zone: host?.zone ?? null,
    clients: servers.split(',')[nodes.indexOf(node)] ?? null,
    phase: nodes.includes(node) ? 'member' : 'leaves',
    mode: state === 'serving' ? mode : null,
  };
}
