import type { Failover } from '@bellwether/cluster';
import { FAILOVER_PHASES } from '@bellwether/cluster/internal';
import { completeCommands } from '../../common/printed-commands.ts';
import { textTable } from '../../common/text/text-table.ts';
import type { FailoversJson } from '../../node/reports/failover-report.ts';
import { askWord, nameOf, type Server } from '../../remote/ask-word.ts';
import { askServer, isApacheZooKeeper } from '../../remote/server-answer.ts';
import type { AppOptions } from '../app/app-options.ts';
import { serversArgument } from '../arguments.ts';

export interface FailoversOptions extends AppOptions {
  readonly server: readonly Server[];
  readonly group?: string;
  readonly database?: string;
  readonly json: boolean;
  /** Milliseconds. */
  readonly timeout: number;
}

const HEADINGS = ['at', 'cause', 'leader', 'term', 'suspect', 'confirm', 'elect', 'catch up'];
const HEADINGS_END = ['serve', 'total ms'];

/** @returns 1 if any server did not answer */
export async function showFailovers(options: FailoversOptions): Promise<number> {
  const answers = await Promise.all(
    (await serversToAsk(options)).map(async (server) =>
      typeof server === 'string' ? server : answerOf(server, options),
    ),
  );
  const known = answers.filter((answer) => typeof answer !== 'string');
  if (options.json) process.stdout.write(`${JSON.stringify(known, undefined, 2)}\n`);
  else process.stdout.write(known.map((it) => failoverTable(it, titleOf(it))).join('\n'));
  for (const failure of answers.filter((answer) => typeof answer === 'string')) {
    process.stderr.write(`bellwether: ${failure}\n`);
  }
  return known.length < answers.length ? 1 : 0;
}

/** Returns each server once, and an error message for each that cannot lead to the group. */
async function serversToAsk(options: FailoversOptions): Promise<readonly (Server | string)[]> {
  const { server: given, group, timeout } = options;
  if (group === undefined) return given;
  const found = await Promise.all(given.map((server) => portsOfGroup(server, group, timeout)));
  const byNode = new Map<number, Server>();
  const ports = found.filter((one) => typeof one !== 'string').flat();
  for (const { node, server, isGiven } of ports) {
    if (isGiven || !byNode.has(node)) byNode.set(node, server);
  }
  return [...byNode.values(), ...found.filter((one) => typeof one === 'string')];
}

interface GroupPort {
  readonly node: number;
  readonly server: Server;
  /** The host is one that the user named, so it is known to be reachable. */
  readonly isGiven: boolean;
}

/** The group's port on that node or, if the group runs elsewhere, on its nodes. Or an error. */
async function portsOfGroup(
  server: Server,
  name: string,
  timeoutMs: number,
): Promise<readonly GroupPort[] | string> {
  const { failure, view, groups, starting } = await askServer(
    server,
    performance.now() + timeoutMs,
  );
  const problem = (text: string): string => `${nameOf(server)}: ${text}`;
  if (view?.group === name) return [{ node: view.node, server, isGiven: true }];
  if (view?.group !== undefined) return problem(`this is the port of group ${view.group}`);
  if (view === undefined || groups === undefined) {
    const advice = "does not list its groups: give the group's own port instead of --group";
    return problem(failure?.message ?? starting ?? advice);
  }
  const group = groups.find((one) => one.name === name);
  if (group === undefined) {
    const advice = completeCommands('"bellwether groups list" shows the groups');
    return problem(`there is no group ${JSON.stringify(name)}; ${advice}`);
  }
  if (group.nodes.length === 0) return problem(`no member of the cluster has group ${name}`);
  const ports = serversArgument(group.servers).map(({ host, port }, at): GroupPort => {
    const node = group.nodes[at]!;
    const isGiven = node === view.node;
    return { node, server: { ...server, port, ...(!isGiven && { host }) }, isGiven };
  });
  const own = ports.filter(({ isGiven }) => isGiven);
  return own.length > 0 ? own : ports;
}

/** Returns the server's answer, or an error message. */
async function answerOf(
  server: Server,
  { group, timeout: timeoutMs }: FailoversOptions,
): Promise<FailoversJson | string> {
  try {
    const text = await askWord(server, 'fovr', timeoutMs);
    if (text.startsWith('{')) {
      const answer = JSON.parse(text) as FailoversJson;
      // The port of another member is only inferred if the members list no client ports.
      if (group === undefined || answer.group === group) return answer;
      return `${nameOf(server)}: does not answer for group ${group}: name one of its nodes`;
    }
    if (/not in the whitelist/.test(text)) {
      return `${nameOf(server)}: fovr is not whitelisted: enable it in fourLetterWords`;
    }
    return `${nameOf(server)}: not a Bellwether server`;
  } catch (error) {
    const reason = (await isZooKeeper(server, timeoutMs))
      ? 'is Apache ZooKeeper, which does not record failovers'
      : (error as Error).message;
    return `${nameOf(server)}: ${reason}`;
  }
}

/** ZooKeeper closes the connection on an unknown word. */
async function isZooKeeper(server: Server, timeoutMs: number): Promise<boolean> {
  return isApacheZooKeeper(await askWord(server, 'srvr', timeoutMs).catch(() => ''));
}

const titleOf = ({ node, group }: FailoversJson): string =>
  group === undefined ? `node ${node}` : `node ${node}, group ${group}`;

/** One node's failovers as text, oldest first. */
export function failoverTable(
  { noLeader, failovers }: FailoversJson,
  title: string,
  nameOfNode: (id: number) => string = String,
): string {
  const leaderName = (id: number): string => (id === (noLeader ?? 0) ? 'none' : nameOfNode(id));
  const rows = failovers.map((failover) => cellsOf(failover, leaderName));
  const table = textTable([[...HEADINGS, ...HEADINGS_END], ...rows]);
  return `${[title, ...table].join('\n')}\n`;
}

function cellsOf(failover: Failover, leaderName: (id: number) => string): readonly string[] {
  const { beganAtMs, cause, oldLeaderId, newLeaderId, oldTerm, newTerm, totalMs } = failover;
  return [
    new Date(beganAtMs).toISOString(),
    failover.reason === undefined ? cause : `${cause} (${failover.reason})`,
    `${leaderName(oldLeaderId)} -> ${leaderName(newLeaderId)}`,
    oldTerm === newTerm ? String(newTerm) : `${oldTerm} -> ${newTerm}`,
    ...FAILOVER_PHASES.map((phase) => failover.phasesMs[phase].toFixed(1)),
    totalMs.toFixed(1),
  ];
}
