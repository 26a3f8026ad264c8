import type { Member } from '@bellwether/cluster';
import { editedMembers, type MembersState } from '@bellwether/cluster/internal';
import type { ReconfigRequest } from '@bellwether/protocol';
import type { NodeId } from '@bellwether/raft';
import { isReservedId, nodeIdOf, RESERVED_ID } from '../../common/server-id.ts';
import { readZooServer, type ZooServer } from '../../common/server-line.ts';
import { consensusMemberOf, memberConfigOf } from '../../node/members/member-note.ts';

export type ReconfigReading =
  | { readonly members: readonly Member[] }
  /** What is wrong with the request. */
  | { readonly error: string };

/**
 * The membership that a reconfig requests: a full list, or `current` with some members joining and
 * some leaving. A node that joins with a member's id replaces it and keeps its priority.
 *
 * @param progress that of a change which is under way
 */
export function membersAskedFor(
  request: ReconfigRequest,
  current: readonly Member[],
  progress: Omit<MembersState, 'members'> = { leaving: [], voters: [] },
): ReconfigReading {
  const state = { ...progress, members: current };
  const known = [...current, ...progress.leaving];
  const { newMembers, joiningServers, leavingServers } = request;
  try {
    if (newMembers !== null) {
      const edit = { joining: listOf(newMembers, known), leaving: known.map(({ id }) => id) };
      return { members: editedMembers(state, edit) };
    }
    const leaving = partsOf(leavingServers ?? '').map(idIn);
    const joining = partsOf(joiningServers ?? '').map((line) => memberIn(withPrefix(line), known));
    return { members: editedMembers(state, { joining, leaving }) };
  } catch (error) {
    if (error instanceof InvalidRequest) return { error: error.message };
    throw error;
  }
}

class InvalidRequest extends Error {}

function partsOf(text: string): string[] {
  return text
    .split(/[,\n]/)
    .map((part) => part.trim())
    .filter((part) => part !== '');
}

/** ZooKeeper also accepts a joining server as `4=...`. */
function withPrefix(line: string): string {
  return /^\d+=/.test(line) ? `server.${line}` : line;
}

function idIn(text: string): NodeId {
  if (!/^\d{1,10}$/.test(text)) throw new InvalidRequest(`"${text}" is not the id of a server`);
  if (isReservedId(Number(text))) throw new InvalidRequest(RESERVED_ID);
  return nodeIdOf(Number(text));
}

/** Parses the format of a dynamic configuration file, and ignores its version line. */
function listOf(text: string, current: readonly Member[]): readonly Member[] {
  const lines = partsOf(text).filter((line) => !line.startsWith('version='));
  return lines.map((line) => memberIn(line, current));
}

function memberIn(line: string, current: readonly Member[]): Member {
  const [key = '', value, ...more] = line.split('=');
  if (value === undefined || more.length > 0 || !key.startsWith('server.')) {
    throw new InvalidRequest(
      `"${line}" is not server.N=host:port:port[:role];[address:]clientPort`,
    );
  }
  const id = idIn(key.slice('server.'.length));
  const server = readZooServer(value);
  if ('error' in server) throw new InvalidRequest(server.error);
  if (server.clientPort === undefined) throw new InvalidRequest(`"${line}" names no client port`);
  const { host, port, role, clientAddress, clientPort } = server;
  const electionPort = electionPortFor(id, server, current);
  const { priority = 1 } = current.find((member) => member.id === id) ?? {};
  const config = { id, host, port, electionPort, role, clientAddress, clientPort, priority };
  const { note = '' } = consensusMemberOf(config);
  return { id, host, port, role, priority, note };
}

/**
 * ZooKeeper's parser rejects a list in which a member's two ports are equal, and Curator then stops
 * following the members. Such a member therefore keeps its election port, or gets another member's.
 * That applies only if Curator follows all members already. Otherwise it would start to use addresses
 * that it may be unable to reach, or only the new member's.
 */
function electionPortFor(id: NodeId, server: ZooServer, current: readonly Member[]): number {
  if (server.electionPort !== server.port) return server.electionPort;
  const members = current.map(memberConfigOf);
  const isFollowed = members.every(
    ({ port, electionPort = port, clientPort }) =>
      electionPort !== port && clientPort !== undefined,
  );
  const model = members.find((member) => member.id === id) ?? members[0];
  if (!isFollowed || model?.electionPort === undefined) return server.port;
  return model.electionPort === server.port ? model.port : model.electionPort;
}
