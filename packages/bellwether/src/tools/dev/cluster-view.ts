import type { ChildReport } from './node-report.ts';
import { textTable } from '../../common/text/text-table.ts';

/** The known state of one process. */
export interface NodeView {
  readonly id: number;
  /** undefined while it is not running. */
  readonly pid: number | undefined;
  readonly clients: string;
  /** The latest report of the current process, if any. */
  readonly report: ChildReport | undefined;
  /** The reason why it is not running. */
  readonly ended: string | undefined;
}

export interface LeaderView {
  readonly id: number;
  readonly term: number;
}

/** The serving leader. A deposed leader that has not noticed yet has a lower term. */
export function leaderOf(nodes: readonly NodeView[]): LeaderView | undefined {
  let leader: LeaderView | undefined;
  for (const { id, report } of nodes) {
    if (report?.role !== 'leader' || !report.isServing) continue;
    if (leader === undefined || report.term > leader.term) leader = { id, term: report.term };
  }
  return leader;
}

/** All processes run, and all of them follow the same serving leader. */
export function isReady(nodes: readonly NodeView[]): boolean {
  const leader = leaderOf(nodes);
  return (
    leader !== undefined &&
    nodes.every(
      ({ report }) =>
        report?.leaderId === leader.id && report.term === leader.term && report.isServing,
    )
  );
}

/** Describes the changes between two states. Counters are shown only in the table. */
export function changesBetween(
  before: readonly NodeView[],
  after: readonly NodeView[],
): readonly string[] {
  const lines: string[] = [];
  for (const [position, node] of after.entries()) {
    const had = before[position]?.report !== undefined;
    if (node.report !== undefined && !had) {
      lines.push(`node ${node.id} (pid ${node.pid}) is up, clients ${node.clients}`);
    }
  }
  const leader = leaderOf(after);
  const previous = leaderOf(before);
  if (leader?.id !== previous?.id || leader?.term !== previous?.term) {
    lines.push(leader ? `node ${leader.id} is the leader (term ${leader.term})` : 'no leader');
  }
  return lines;
}

const HEADINGS = ['node', 'pid', 'clients', 'role', 'term', 'zxid', 'sessions', 'state'] as const;

export function tableOf(nodes: readonly NodeView[]): readonly string[] {
  return textTable([HEADINGS, ...nodes.map(cellsOf)]);
}

function cellsOf({ id, pid, clients, report, ended }: NodeView): readonly string[] {
  return [
    String(id),
    String(pid ?? '-'),
    clients,
    report?.role ?? '-',
    String(report?.term ?? '-'),
    report ? `0x${(report.zxid ?? report.appliedIndex).toString(16)}` : '-',
    String(report?.sessions ?? '-'),
    ended ?? stateOf(report),
  ];
}

function stateOf(report: NodeView['report']): string {
  if (report === undefined) return 'starting';
  return report.isServing ? 'serving' : 'waiting for a leader';
}
