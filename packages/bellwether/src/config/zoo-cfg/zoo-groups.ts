import { nodeIdOf, serverIdOf } from '../../common/server-id.ts';
import type { Findings } from '../findings.ts';
import type { Property } from '../properties.ts';
import { groupsThatCount, isPlainMajority, type WeighedVoter } from './hierarchical-quorum.ts';
import { isGroupKey } from './zoo-key-table.ts';
import type { ZooMember } from './zoo-members.ts';
import type { ZooSettings } from './zoo-settings.ts';

const KEY = /^(?:group|weight)\.(\d+)$/;
const WEIGHT_MAX = 1_000_000;

/**
 * Reads ZooKeeper's hierarchical quorums (`group.N`, `weight.N`). Bellwether always uses a simple
 * majority: a difference causes a warning, or an error if fewer failures would be tolerated.
 *
 * @returns the members; one with weight 0 becomes a learner, which is its effect in ZooKeeper
 */
export function readZooGroups(
  settings: ZooSettings,
  members: readonly ZooMember[],
  findings: Findings,
): readonly ZooMember[] {
  const lines = settings.properties().filter(({ key }) => isGroupKey(key));
  const [first] = lines;
  if (first === undefined || members.length < settings.serverLines.length) return members;
  const weighed = withoutWeightless(settings, members);
  const voters = weighed.filter(({ config }) => config.role === 'voter');
  const groups = readGroups(lines, members, findings);
  if (groups === undefined) return members;
  const counted = voters.map(({ config: { id } }): WeighedVoter => {
    const group = groups.size === 0 ? 0 : groups.get(id);
    if (group === undefined) reportGroupless(first, serverIdOf(id), findings);
    return { id: serverIdOf(id), group: group ?? 0, weight: weightOf(settings, id) };
  });
  if (!isPlainMajority(counted)) reportOtherQuorum(first, counted, findings);
  return weighed;
}

function withoutWeightless(
  settings: ZooSettings,
  members: readonly ZooMember[],
): readonly ZooMember[] {
  return members.map((member) => {
    if (weightOf(settings, member.config.id) > 0) return member;
    return { ...member, config: { ...member.config, role: 'learner' } };
  });
}

function weightOf(settings: ZooSettings, id: number): number {
  return settings.whole(`weight.${serverIdOf(id)}`, 0, WEIGHT_MAX) ?? 1;
}

/** The group of each node; undefined if a line is invalid. */
function readGroups(
  lines: readonly Property[],
  members: readonly ZooMember[],
  findings: Findings,
): ReadonlyMap<number, number> | undefined {
  const groups = new Map<number, number>();
  let isValid = true;
  const refuse = (line: Property, advice: string): void => {
    findings.error(line.valuePlace, `${line.key} is "${line.value}"`, advice);
    isValid = false;
  };
  for (const line of lines.filter(({ key }) => key.startsWith('group'))) {
    for (const part of line.value.split(':').map((text) => text.trim())) {
      const id = nodeIdOf(Number(part));
      if (!/^\d+$/.test(part)) refuse(line, 'use server ids separated by colons: 1:2:3');
      else if (!members.some(({ config }) => config.id === id)) {
        refuse(line, `there is no server.${part}`);
      } else if (groups.has(id)) refuse(line, `server ${part} is in another group already`);
      else groups.set(id, Number(KEY.exec(line.key)?.[1]));
    }
  }
  return isValid ? groups : undefined;
}

function reportGroupless(line: Property, id: number, findings: Findings): void {
  findings.error(line.place, `server ${id} is in no group`, 'every server has to be in one');
}

function reportOtherQuorum(
  line: Property,
  voters: readonly WeighedVoter[],
  findings: Findings,
): void {
  const [group] = groupsThatCount(voters);
  if (group !== undefined) {
    const lost = voters.filter((voter) => voter.group === group).map(({ id }) => id);
    const what = `these groups survive the loss of servers ${lost.join(', ')} together`;
    const advice = `Bellwether needs a majority of all ${voters.length} voters, which does not; remove the groups to accept that`;
    return findings.error(line.place, what, advice);
  }
  const tolerated = Math.ceil(voters.length / 2) - 1;
  const advice = `the cluster tolerates the failure of any ${tolerated} of them`;
  const what = `groups and weights are not used: a majority of the ${voters.length} voters decides`;
  findings.warn(line.place, what, advice);
}
