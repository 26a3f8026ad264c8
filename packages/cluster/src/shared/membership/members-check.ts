import { MEMBERS_MAX, NODE_ID_MAX } from '@bellwether/raft';
import { LIMITS } from '../limits.ts';
import type { Member } from './members.ts';
import { isZone, ZONE_RULE } from './zones.ts';

const PORT_MAX = 65_535;

/** Validates a member list. Returns one message per problem. */
export function problemsInMembers(members: readonly Member[]): string[] {
  const problems = members.flatMap(problemsInMember);
  const ids = members.map(({ id }) => id);
  const twice = ids.find((id, at) => ids.indexOf(id) !== at);
  if (twice !== undefined) problems.push(`node ${twice} occurs twice`);
  if (members.length > MEMBERS_MAX) problems.push(`more than ${MEMBERS_MAX} members`);
  const voters = members.filter(({ role }) => role === 'voter');
  if (voters.length === 0) problems.push('there is no voter');
  else if (voters.every(({ priority }) => priority === 0)) {
    problems.push('no node may lead: the priority of every voter is 0');
  }
  return [...problems, ...sharedAddresses(members)];
}

function problemsInMember({ id, host, port, priority, note, zone }: Member): string[] {
  const problems: string[] = [];
  const isId = Number.isSafeInteger(id) && id >= 1 && id <= NODE_ID_MAX;
  if (!isId) problems.push(`id ${id} is not an integer from 1 to ${NODE_ID_MAX}`);
  if (typeof host !== 'string' || host === '' || host.length > LIMITS.hostCharactersMax) {
    problems.push(`the host of node ${id} is missing, empty or too long`);
  }
  if (!Number.isSafeInteger(port) || port < 0 || port > PORT_MAX) {
    problems.push(`port ${port} of node ${id} is not between 0 and ${PORT_MAX}`);
  }
  if (!Number.isSafeInteger(priority) || priority < 0) {
    problems.push(`priority ${priority} of node ${id} is not a non-negative integer`);
  }
  if (typeof note !== 'string' || note.length > LIMITS.memberNoteCharactersMax) {
    problems.push(`the note of node ${id} is longer than ${LIMITS.memberNoteCharactersMax}`);
  }
  if (zone !== undefined && !isZone(zone)) {
    problems.push(`the zone of node ${id} must be ${ZONE_RULE}`);
  }
  return problems;
}

/** Port 0 is allowed only for a node without peers. */
function sharedAddresses(members: readonly Member[]): string[] {
  const taken = new Map<string, number>();
  return members.flatMap(({ id, host, port }) => {
    const address = `${host}:${port}`;
    const other = taken.get(address);
    taken.set(address, id);
    if (port === 0)
      return members.length > 1
        ? [`node ${id} has no port for its peers: give it one in \`peers\`, and restart it`]
        : [];
    return other === undefined ? [] : [`nodes ${other} and ${id} have the same address ${address}`];
  });
}
