import type { Failover } from '@bellwether/cluster';
import { FAILOVER_PHASES } from '@bellwether/cluster/internal';
import { textTable } from '../../common/text/text-table.ts';
import type { FailoversJson } from '../../node/reports/failover-report.ts';
import { askWord, nameOf, type Server } from '../../remote/ask-word.ts';
import { isApacheZooKeeper } from '../../remote/server-answer.ts';

export interface FailoversOptions {
  readonly server: readonly Server[];
  readonly json: boolean;
  /** Milliseconds. */
  readonly timeout: number;
}

const HEADINGS = ['at', 'cause', 'leader', 'term', 'suspect', 'confirm', 'elect', 'catch up'];
const HEADINGS_END = ['serve', 'total ms'];

/** @returns 1 if any server did not answer */
export async function showFailovers(options: FailoversOptions): Promise<number> {
  const answers = await Promise.all(
    options.server.map((server) => answerOf(server, options.timeout)),
  );
  const known = answers.filter((answer) => typeof answer !== 'string');
  if (options.json) process.stdout.write(`${JSON.stringify(known, undefined, 2)}\n`);
  else process.stdout.write(known.map(failoverTable).join('\n'));
  for (const failure of answers.filter((answer) => typeof answer === 'string')) {
    process.stderr.write(`bellwether: ${failure}\n`);
  }
  return known.length < answers.length ? 1 : 0;
}

/** Returns the server's answer, or an error message. */
async function answerOf(server: Server, timeoutMs: number): Promise<FailoversJson | string> {
  try {
    const text = await askWord(server, 'fovr', timeoutMs);
    if (text.startsWith('{')) return JSON.parse(text) as FailoversJson;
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

/** One node's failovers as text, oldest first. */
function failoverTable({ node, noLeader, failovers }: FailoversJson): string {
  const leaderName = (id: number): string => (id === (noLeader ?? 0) ? 'none' : String(id));
  const rows = failovers.map((failover) => cellsOf(failover, leaderName));
  const table = textTable([[...HEADINGS, ...HEADINGS_END], ...rows]);
  return `${[`node ${node}`, ...table].join('\n')}\n`;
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
